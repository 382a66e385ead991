package nodetest_test

import (
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster/clustertest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// strictProvider is a provider and a receiver that accepts only the newest token. A token takes two seconds.
type strictProvider struct {
	url, auth                 string
	issued, revoked, accepted atomic.Int64
}

func startStrictProvider(t *testing.T) *strictProvider {
	p := &strictProvider{}
	p.url = servertest.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch newest := p.issued.Load(); {
		case strings.HasPrefix(r.URL.Path, "/token"):
			fmt.Fprintf(w, `{"access_token":"the-newest-t0ken-%d","expires_in":60}`, p.issued.Add(1))
			time.Sleep(2 * time.Second)
		case newest > p.revoked.Load() && strings.HasSuffix(r.Header.Get("Authorization"), fmt.Sprint("-", newest)):
			p.accepted.Add(1)
		default:
			w.WriteHeader(http.StatusUnauthorized)
		}
	})).URL
	p.auth = `{"type":"oauth2","token_url":"` + p.url + `/token","client_id":"shop","client_secret":"s3cret"}`
	return p
}

func TestClusterHasOneAccessToken(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		p := startStrictProvider(t)
		c := servertest.StartCluster(t, 3)
		n := c.Node(0)
		n.Balanced(t)
		first := "/api/webhooks/" + subscribeOnce(t, n, p.url, p.auth)
		subscribeOnce(t, n, p.url, p.auth)
		etag := n.Must(t, 200, "GET", first, "").Header.Get("ETag")

		webhooks := int64(2)
		deliver := func(when string, wantTokens int64) {
			t.Helper()
			want := p.accepted.Load() + 12*webhooks
			for i := range 3 {
				publishOrders(t, c.Node(i), 4)
			}
			servertest.Eventually(t, "the orders "+when, func() bool { return p.accepted.Load() >= want })
			same(t, "tokens "+when, p.issued.Load(), wantTokens)
		}
		deliver("at first", 1)

		p.revoked.Store(1)
		deliver("after a revocation", 2)
		p.revoked.Store(2)
		deliver("after a second revocation", 3)

		time.Sleep(55 * time.Second)
		deliver("shortly before the expiry", 4)
		time.Sleep(3 * time.Second)

		backup := n.BackupContent(t, p.url+"/token")
		files := clustertest.FilesWith(n.Disk(), n.Dir, "the-newest-t0ken")
		if len(files) > 0 || clustertest.Reveals([]byte(backup+n.Log()), "the-newest-t0ken") {
			t.Errorf("a token is readable in the backup, the log or %v", files)
		}

		n.Must(t, 200, "DELETE", first, "", "If-Match: "+etag)
		webhooks--
		n.Must(t, 200, "POST", "/api/cluster/rotate-secret-key", "")
		deliver("after a key rotation", 4)
		p.revoked.Store(4)
		deliver("with the new key", 5)
	})
}

func TestAccessTokenIsRequestedAgainIfTheRequestingNodeDies(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		p := startStrictProvider(t)
		c := servertest.StartCluster(t, 3)
		id := c.Node(0).Subscribe(t, p.url, `,"timeout_seconds":1,"auth":`+p.auth).ID
		c.Node(0).Try(t, id)
		c.Node(0).Kill()

		c.Node(1).Must(t, 200, "PATCH", "/api/webhooks/"+id, `{"timeout_seconds":10}`)
		same(t, "error", c.Node(1).Try(t, id).Error, "")
		same(t, "error", c.Node(2).Try(t, id).Error, "")

		c.Restart(0)
		same(t, "error after the restart", c.Node(0).Try(t, id).Error, "")
		same(t, "tokens", p.issued.Load(), int64(2))
	})
}

func TestAccessTokenIsReplacedWithoutAMajority(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		p := startStrictProvider(t)
		c := servertest.StartCluster(t, 3)
		var requests atomic.Int64
		receiver := servertest.Receive(t, func(*http.Request) int {
			if requests.Add(1) != 2 {
				return http.StatusOK
			}
			c.Node(1).Kill()
			c.Node(2).Kill()
			return http.StatusUnauthorized
		})
		id := subscribeOnce(t, c.Node(0), receiver.URL, p.auth)
		c.Node(1).Try(t, id)

		c.Node(0).Ask(t, "POST", "/api/webhooks/"+id+"/test", "") // sends the event, but can't commit anything
		same(t, "token", receiver.Wait(t, 3)[2].Header.Get("Authorization"), "Bearer the-newest-t0ken-2")
		same(t, "tokens", p.issued.Load(), int64(2))
	})
}

func TestOtherSettingsGetAnotherAccessToken(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		p := startStrictProvider(t)
		n := servertest.Start(t)

		for i, change := range [][2]string{
			{"", ""},
			{"/token", "/token2"},
			{"shop", "till"},
			{"s3cret", "other"},
			{"}", `,"scopes":["write"]}`},
			{"}", `,"parameters":{"audience":"stock"}}`},
		} {
			n.Try(t, subscribeOnce(t, n, p.url, strings.Replace(p.auth, change[0], change[1], 1)))
			same(t, "tokens with "+change[1], p.issued.Load(), int64(i+1))
		}
	})
}
