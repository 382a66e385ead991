package nodetest_test

import (
	"crypto/tls"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestFormerLeaderWritesNoRequestAfterASlowHandshake(t *testing.T) {
	const keys, handshake = 12, 5 * time.Second
	servertest.Run(t, func(t *testing.T) {
		var mu sync.Mutex
		arrived := map[string][]string{} // ids by the ordering key, with which they start
		rc := servertest.NewUnstartedServer(t, "127.0.0.1:0", http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			var e struct{ ID string }
			json.NewDecoder(r.Body).Decode(&e)

			mu.Lock()
			defer mu.Unlock()
			arrived[e.ID[:3]] = append(arrived[e.ID[:3]], e.ID[3:])
		}))

		var quick atomic.Bool
		rc.TLS = &tls.Config{GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
			if !quick.Load() {
				time.Sleep(handshake)
			}
			return nil, nil
		}}
		rc.StartTLS()
		ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: rc.Certificate().Raw})

		n := servertest.StartCluster(t, 3).Node(0)
		time.Sleep(15 * time.Second) // each node leads by now
		settings := `,"timeout_seconds":30,"max_retries":1,"auto_replay":false,"tls":{"ca":` + quoted(t, string(ca)) + `}`
		path := "/api/webhooks/" + n.Subscribe(t, rc.URL, settings).ID
		n.Must(t, 202, "POST", "/api/events/batch", servertest.Batch(2*keys, func(i int) string {
			return fmt.Sprintf(`,"id":"k%02d%d","ordering_key":"k%02[1]d"`, i%keys, i/keys)
		}))

		soon := time.After(handshake + 3*time.Second) // long before the timeout
		time.Sleep(time.Second)
		quick.Store(true)
		n.Must(t, 200, "POST", "/api/cluster/nodes/node-3/drain", "")
		<-soon

		mu.Lock()
		for key := range keys {
			same(t, "events of a key", arrived[fmt.Sprintf("k%02d", key)], []string{"0", "1"})
		}
		mu.Unlock()

		var attempts []struct{ Node string }
		n.Must(t, 200, "GET", path+"/logs?limit=100", "").Into(t, &attempts)
		same(t, "attempts", len(attempts), 2*keys)
		for _, a := range attempts {
			if a.Node == "node-3" || a.Node == "" {
				t.Errorf("node %q has made an attempt", a.Node)
			}
		}
	})
}
