package nodetest_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/webhook"
)

// An event that is published 64 times at once through three nodes is accepted only once, even if the leader of its
// partition is killed.
func TestClusterOneID(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		c := servertest.StartCluster(t, 3)
		var lost atomic.Int32 // lost responses that may have been the first
		publish := func(node int, id string) (fresh bool) {
			for ; ; node = (node + 1) % 3 { // a node that is down or knows no leader
				resp, err := http.Post(c.Node(node).URL+"/api/events", "application/json", strings.NewReader(`{"event":"order.created","id":"`+id+`","data":{"n":1}}`))
				if err == nil {
					var a struct{ Data struct{ Duplicate bool } }
					err = json.NewDecoder(resp.Body).Decode(&a)
					resp.Body.Close()
					if err == nil && resp.StatusCode == 202 {
						return !a.Data.Duplicate
					}
				}
				lost.Add(1)
				<-time.After(refusalPause)
			}
		}
		for round := range 4 {
			id := fmt.Sprintf("once-%d", round)
			var fresh atomic.Int32
			lost.Store(0)
			var wg sync.WaitGroup
			for i := range 64 {
				wg.Go(func() {
					if publish(i%3, id) {
						fresh.Add(1)
					}
				})
			}
			dead := -1
			if round%2 == 1 {
				dead = c.Node(0).Leader(t, 1+round%3)
				c.Node(dead).Kill()
			}
			wg.Wait()
			if n := fresh.Load(); n > 1 || n == 0 && lost.Load() == 0 {
				t.Errorf("%s was new %d times", id, n)
			}
			if dead >= 0 {
				c.Restart(dead)
			}
		}
		for i := range 3 {
			c.Node(i).Kill()
		}
		c.Restart(0, 1, 2)
		for round := range 4 {
			if publish(round%3, fmt.Sprintf("once-%d", round)) {
				t.Errorf("once-%d was forgotten", round)
			}
		}
	})
}

// An acknowledged change applies on every node, and reads through any node return the latest write.
func TestClusterReadsItsWrites(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		c := servertest.StartCluster(t, 3)
		rc := servertest.Receive(t, func(*http.Request) int { return 200 })
		for i := range 9 {
			made, other, third := c.Node(i%3), c.Node((i+1)%3), c.Node((i+2)%3)
			made.Must(t, 200, "PUT", fmt.Sprintf("/api/event-types/blue.made%d", i), `{"description":"d"}`)
			var h struct{ ID string }
			body := fmt.Sprintf(`{"name":"w","url":"%s","events":["blue.made%d"]}`, rc.URL, i)
			made.Must(t, 201, "POST", "/api/webhooks", body, fmt.Sprint("Idempotency-Key: ", i)).Into(t, &h)
			id := fmt.Sprintf("blue-%d", i)
			a := other.Must(t, 202, "POST", "/api/events", fmt.Sprintf(`{"event":"blue.made%d","id":"%s","data":{}}`, i, id))
			if got := a.Object(t); got["matched"] != 1.0 {
				t.Fatalf("the webhook made through another node did not match: %s", a.Raw)
			}
			third.Must(t, 200, "GET", "/api/events/"+id, "")
			third.Must(t, 200, "DELETE", "/api/webhooks/"+h.ID, "")
			a = other.Must(t, 202, "POST", "/api/events", fmt.Sprintf(`{"event":"blue.made%d","id":"%s-late","data":{}}`, i, id))
			if got := a.Object(t); got["matched"] != 0.0 {
				t.Fatalf("the webhook deleted through another node matched: %s", a.Raw)
			}
			other.Must(t, 404, "GET", "/api/webhooks/"+h.ID, "")
		}
		// Each page of the list comes from another node. Events are sorted newest first, and each appears once.
		var ids []string
		cursor := ""
		for page := 0; ; page++ {
			a := c.Node(page%3).Must(t, 200, "GET", "/api/events?limit=4&cursor="+cursor, "")
			var events []struct {
				ID         string
				AcceptedAt string `json:"accepted_at"`
			}
			a.Into(t, &events)
			for _, e := range events {
				ids = append(ids, e.ID)
			}
			if a.Body.Next == nil {
				break
			}
			cursor = *a.Body.Next
		}
		slices.Sort(ids)
		if len(ids) != 18 || len(slices.Compact(ids)) != 18 {
			t.Errorf("%d events in the list: %v", len(ids), ids)
		}
	})
}

// All nodes have the same key for encryption, so any node can decrypt the secret of a webhook and a response stored for
// an Idempotency-Key.
func TestClusterSharesItsKey(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		c := servertest.StartCluster(t, 3)
		rc := servertest.Receive(t, func(*http.Request) int { return 200 })
		body := `{"name":"w","url":"` + rc.URL + `","events":["order.*"]}`
		first := c.Node(0).Must(t, 201, "POST", "/api/webhooks", body, "Idempotency-Key: k1")
		for i := range 3 {
			if again := c.Node(i).Must(t, 201, "POST", "/api/webhooks", body, "Idempotency-Key: k1"); again.Raw != first.Raw {
				t.Errorf("node %d answers %s, not %s", i+1, again.Raw, first.Raw)
			}
		}
		var h servertest.Created
		first.Into(t, &h)
		for i := range 3 {
			a := c.Node(i).Must(t, 200, "POST", "/api/webhooks/"+h.ID+"/test", "")
			if got := a.Object(t); got["status"] != "succeeded" {
				t.Errorf("node %d cannot sign: %s", i+1, a.Raw)
			}
		}
		secret, err := webhook.ParseSecret(h.Secret)
		if err != nil {
			t.Fatal(err)
		}
		for _, d := range rc.Wait(t, 3) {
			if err := d.Verify(secret); err != nil {
				t.Error(err)
			}
		}
	})
}

// refusalPause is how long a publisher waits after a refusal, so that starting nodes and elections get CPU time.
const refusalPause = 10 * time.Millisecond
