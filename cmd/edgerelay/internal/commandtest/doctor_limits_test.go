package commandtest_test

import (
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// slowReceiver returns the URL of a receiver that answers after a time, or when the test ends.
func slowReceiver(t *testing.T, after time.Duration, status int) string {
	return servertest.Receive(t, func(*http.Request) int {
		select {
		case <-time.After(after):
		case <-t.Context().Done():
		}
		return status
	}).URL
}

func publishOrders(t *testing.T, n *servertest.Node, count int, headers ...string) {
	n.Must(t, 202, "POST", "/api/events/batch", servertest.Batch(count, func(int) string { return "" }), headers...)
}

func TestDoctorNamesTheLimitThatHoldsAWebhookBack(t *testing.T) {
	for name, c := range map[string]struct {
		flags          []string
		settings, want string
	}{
		"max_in_flight": {nil, `,"max_in_flight":2,"rate_limit":{"per_second":100}`, "the webhook's max_in_flight of 2. If the receiver can take more, run"},
		"rate_limit":    {nil, `,"rate_limit":{"per_second":2}`, " --rate-limit N"},
		"host":          {[]string{"--max-in-flight-per-host", "4"}, "", "wait for a node's --max-in-flight-per-host. Look"},
		"node":          {[]string{"--max-in-flight", "4"}, "", "wait for a node's --max-in-flight. Look"},
	} {
		t.Run(name, func(t *testing.T) {
			servertest.Run(t, func(t *testing.T) {
				n := servertest.Start(t, c.flags...)
				id := n.Subscribe(t, slowReceiver(t, time.Second, 200), c.settings).ID
				wantNoLimit := func(when string) {
					if s := clitest.Run(t, n.URL, "doctor").Want(t, 0); strings.Contains(s.Out, " limit h") {
						t.Errorf("%s:\n%s", when, s.Out)
					}
				}
				publishOrders(t, n, 80)
				<-time.After(5 * time.Second)
				wantNoLimit("in a short burst")
				<-time.After(7500 * time.Millisecond)
				clitest.Run(t, n.URL, "doctor").Want(t, 0, id, c.want)
				<-time.After(40 * time.Second)
				wantNoLimit("after the last delivery")
				publishOrders(t, n, 80)
				<-time.After(5 * time.Second)
				wantNoLimit("in the next burst")
			})
		})
	}
}

func TestDoctorNamesTheRateLimitAfterAnOverloadThatIsOver(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		var overloaded atomic.Int32
		overloaded.Store(429)
		rc := servertest.Receive(t, func(*http.Request) int { return int(overloaded.Swap(200)) })
		id := n.Subscribe(t, rc.URL, `,"rate_limit":{"per_second":1,"burst":1}`).ID
		publishOrders(t, n, 80)
		<-time.After(15500 * time.Millisecond)
		clitest.Run(t, n.URL, "doctor").Want(t, 0, id, " --rate-limit N")
	})
}

func TestLimitedWebhookIsNoProblemForMonitoring(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		id := n.Subscribe(t, slowReceiver(t, 0, 200), `,"rate_limit":{"per_second":2}`).ID
		publishOrders(t, n, 80)
		<-time.After(12500 * time.Millisecond)
		for path, listed := range map[string]bool{
			"/api/problems?limited=true": true, "/api/problems": false, "/api/webhooks?status=problem": false,
		} {
			if got := n.Must(t, 200, "GET", path, "").Raw; strings.Contains(got, id) != listed {
				t.Errorf("%s: %s", path, got)
			}
		}
	})
}

func TestDoctorNamesALimitOfBatchesButNotTheirWait(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		url, rate := slowReceiver(t, 0, 200), `,"rate_limit":{"per_second":1,"burst":1}`
		limited := n.Subscribe(t, url, rate+`,"batch":{"max_events":2}`).ID
		keepsUp := n.Subscribe(t, url, rate+`,"batch":{"max_events":100,"max_wait_ms":5000}`).ID
		for range 30 {
			publishOrders(t, n, 5)
			<-time.After(time.Second / 2)
		}
		if s := clitest.Run(t, n.URL, "doctor").Want(t, 0, limited); strings.Contains(s.Out, keepsUp) {
			t.Error(s.Out)
		}
	})
}

func TestDoctorBlamesNoLimitForAReceiverInTrouble(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		hangsAt := time.Now().Add(7 * time.Second)
		beginsToHang := servertest.Receive(t, func(*http.Request) int {
			if <-time.After(time.Second / 2); time.Now().After(hangsAt) {
				<-t.Context().Done()
			}
			return 200
		}).URL
		for _, url := range []string{beginsToHang, slowReceiver(t, time.Hour, 200), slowReceiver(t, time.Second, 500), slowReceiver(t, time.Second, 429)} {
			n.Subscribe(t, url, `,"max_in_flight":2,"timeout_seconds":15`)
		}
		publishOrders(t, n, 100)
		for range 4 {
			<-time.After(11 * time.Second)
			if s := clitest.Run(t, n.URL, "doctor").Want(t, 0); strings.Contains(s.Out, " limit h") {
				t.Fatal(s.Out)
			}
		}
	})
}

func TestEveryNodeKnowsTheLimitThatHoldsAWebhookBack(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		c := servertest.StartCluster(t, 3)
		url := slowReceiver(t, time.Second/2, 200)
		c.Node(0).Subscribe(t, url, `,"max_in_flight":2,"rate_limit":{"per_second":100}`)
		c.Node(0).Subscribe(t, url, `,"rate_limit":{"per_second":3}`)
		publishOrders(t, c.Node(0), 200)
		<-time.After(15 * time.Second)
		for i := range 3 {
			clitest.Run(t, c.Node(i).URL, "doctor").Want(t, 0, "max_in_flight of 2.", "rate_limit of 3 per second.")
		}
	})
}

func TestTenantLearnsNothingOfOthersFromASharedLimit(t *testing.T) {
	servertest.RunAlone(t, func(t *testing.T) {
		n, mine, theirs := servertest.StartWithTenants(t)
		n = n.Restart("--admin-key-file", servertest.AdminKeyFile(t), "--allow-destinations", "127.0.0.0/8", "--max-in-flight-per-host", "8")
		url := slowReceiver(t, time.Second, 200)
		for name, key := range map[string]string{"shop": mine, "secret": theirs} {
			for range 2 {
				n.Must(t, 201, "POST", "/api/webhooks", `{"name":"`+name+`","url":"`+url+`","events":["*"]}`, key)
			}
			publishOrders(t, n, 100, key)
		}
		<-time.After(12500 * time.Millisecond)
		t.Setenv("EDGERELAY_API_KEY", servertest.AdminKey)
		clitest.Run(t, n.URL, "doctor").Want(t, 0, "limits of tenant mine", "2 webhooks, such as secret", "the tenant's share of a node's --max-in-flight-per-host")
		t.Setenv("EDGERELAY_API_KEY", strings.TrimPrefix(mine, "Authorization: Bearer "))
		s := clitest.Run(t, n.URL, "doctor").Want(t, 0, "2 webhooks, such as shop", "the tenant's share of the requests", "ask the operator")
		if strings.Contains(s.Out, "secret") || strings.Contains(s.Out, "host") {
			t.Error(s.Out)
		}
	})
}
