package nodetest_test

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// These settings keep every order from a webhook.
const (
	withFailingFilter  = `,"filter":"data.absent > 1"`
	withFailingPlugin  = `,"plugins":[{"name":"probe","on_error":"drop","config":{"do":"return","code":3}}]`
	withDroppingPlugin = `,"plugins":[{"name":"probe","on_error":"drop","config":{"do":"return","code":2}}]`
	withSwitchOff      = `,"is_active":false`
)

// unsentRig has webhooks that share a receiver, and treats them all alike.
type unsentRig struct {
	*servertest.Node
	t        *testing.T
	receiver *servertest.Receiver
	webhooks []string
}

func newUnsentRig(t *testing.T, n *servertest.Node, settings ...string) *unsentRig {
	r := &unsentRig{Node: n, t: t, receiver: servertest.Receive(t, servertest.OK)}
	n.Pushed(t, "probe", "probe")
	for _, s := range settings {
		r.webhooks = append(r.webhooks, n.Subscribe(t, r.receiver.URL, s).ID)
	}

	<-time.After(time.Second)
	return r
}

// withUnsentOrder returns three webhooks that have skipped an order, and its id.
func withUnsentOrder(t *testing.T, n *servertest.Node) (*unsentRig, string) {
	r := newUnsentRig(t, n, withSwitchOff, withSwitchOff, withSwitchOff)
	id := n.PublishOrder(t)
	r.each("PATCH", "", `{"is_active":true}`)
	r.wantUnsent(1)
	return r, id
}

// each makes a request for each webhook, a second after the previous step.
func (r *unsentRig) each(method, path, body string) {
	r.t.Helper()
	<-time.After(time.Second)
	for _, id := range r.webhooks {
		r.Must(r.t, 200, method, "/api/webhooks/"+id+path, body, servertest.Confirmed)
	}
}

func (r *unsentRig) wantUnsent(want int) {
	r.t.Helper()
	<-time.After(3 * time.Second)
	for i, id := range r.webhooks {
		var got struct{ Count int }
		r.Must(r.t, 200, "GET", "/api/webhooks/"+id+"/unsent", "").Into(r.t, &got)
		if got.Count != want {
			r.t.Fatalf("webhook %d has %d unsent events, want %d", i, got.Count, want)
		}
	}
}

// wantSendable corrects the webhooks, and checks that each counts and then gets a number of events.
func (r *unsentRig) wantSendable(want int) {
	r.t.Helper()
	r.each("PATCH", "", `{"filter":null,"plugins":[]}`)
	r.wantUnsent(want)

	r.each("POST", "/unsent/resend", "")
	r.wantUnsent(0)
	if got := len(r.receiver.Wait(r.t, want*len(r.webhooks))); got != want*len(r.webhooks) {
		r.t.Errorf("%d events have arrived, want %d for each webhook", got, want)
	}
}

func (r *unsentRig) wantDeleted(want map[string]int) {
	r.t.Helper()
	got := map[string]int{}
	for _, d := range r.Cluster(r.t).DeletedFailures {
		got[d.Reason] = d.Count
	}
	if !maps.Equal(got, want) {
		r.t.Errorf("the deletions are %v, want %v", got, want)
	}
}

func exceedSizeLimit(nodes ...*servertest.Node) {
	for _, n := range nodes {
		n.ExceedSizeLimit()
	}
	<-time.After(70 * time.Second)
}

func TestUnsentEventThatKeepsItsDataOutlastsTheSizeLimit(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.Subscribe(t, servertest.Respond(t, 200, ""), `,"paused":true`)
		r, _ := withUnsentOrder(t, n)
		exceedSizeLimit(n)

		r.Node = n.Restart()
		r.wantSendable(1)
		r.wantDeleted(nil)
	})
}

func TestClusterReportsEachEvictedUnsentEventOnce(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		c := servertest.StartCluster(t, 3)
		r, _ := withUnsentOrder(t, c.Node(0))
		exceedSizeLimit(c.Node(0), c.Node(1), c.Node(2))

		r.wantUnsent(0)
		r.wantSendable(0)
		r.wantDeleted(map[string]int{relay.DeletedForSpace: 3})
	})
}

func TestUnsentEventIsReportedIfItIsEvictedAfterItWasHeld(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		holder := n.Subscribe(t, servertest.Respond(t, 200, ""), `,"paused":true`)
		r, _ := withUnsentOrder(t, n)
		<-time.After(11 * time.Minute) // recent events are not deleted whole
		exceedSizeLimit(n)
		r.wantUnsent(1)

		n.Must(t, 200, "PATCH", "/api/webhooks/"+holder.ID, `{"paused":false}`)
		<-time.After(time.Minute)
		r.wantUnsent(0)
		r.wantDeleted(map[string]int{relay.DeletedForSpace: 3})
	})
}

func TestExpiredUnsentEventsAreReported(t *testing.T) {
	servertest.OnOneNode(t, servertest.WaitsForHours)
	servertest.Run(t, func(t *testing.T) {
		r, _ := withUnsentOrder(t, servertest.Start(t, "--retention", "1h"))
		<-time.After(2*time.Hour + 2*time.Minute) // events expire by whole hours

		r.wantUnsent(0)
		r.wantDeleted(map[string]int{relay.DeletedByAge: 3})

		namesWebhook := func(line string) bool {
			return strings.Contains(line, "deleted unsent events") && strings.Contains(line, r.webhooks[0])
		}
		if !slices.ContainsFunc(strings.Split(r.Log(), "\n"), namesWebhook) {
			t.Error("the log does not name the webhook")
		}
	})
}

func TestUnsentEventsThatWereDealtWithAreNotReported(t *testing.T) {
	for name, act := range map[string]func(r *unsentRig, id string){
		"sent":      func(r *unsentRig, _ string) { r.wantSendable(1) },
		"dismissed": func(r *unsentRig, _ string) { r.each("DELETE", "/unsent", "") },
		"erased":    func(r *unsentRig, id string) { r.Must(r.t, 200, "DELETE", "/api/events/"+id+"/data", "") },
	} {
		t.Run(name, func(t *testing.T) {
			servertest.Run(t, func(t *testing.T) {
				r, id := withUnsentOrder(t, servertest.Start(t))
				act(r, id)
				r.wantUnsent(0)

				exceedSizeLimit(r.Node)
				r.wantDeleted(nil)
			})
		})
	}
}

func TestDismissalDoesNotCoverEventsThatBecomeUnsentLater(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		r := newUnsentRig(t, servertest.Start(t), withSwitchOff)
		r.PublishOrder(t)
		r.each("DELETE", "/unsent", "")
		r.each("PATCH", "", `{"paused":false,"is_active":true}`)
		r.wantUnsent(1)

		r.Node = r.Restart()
		r.wantSendable(1)
	})
}

func TestResendOfMissingEventsSendsDroppedOnesOnce(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		r := newUnsentRig(t, servertest.Start(t), withFailingPlugin, withDroppingPlugin)
		r.PublishOrder(t)
		r.each("PATCH", "", `{"plugins":[]}`)

		for range 2 {
			r.each("POST", "/resend", `{"missing":true,"since":1}`)
			r.wantUnsent(0)
			if got := len(r.receiver.Wait(t, 2)); got != 2 {
				t.Errorf("%d events have arrived, want 2", got)
			}
		}
	})
}

func TestListHasUnsentEventsUntilTheyAreResent(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.Subscribe(t, servertest.Receive(t, servertest.OK).URL, "")
		n.PublishOrder(t) // is not skipped by webhooks that don't exist yet
		<-time.After(time.Second)
		r, id := withUnsentOrder(t, n)

		wantSummaries := func(want ...string) {
			t.Helper()
			for i, webhook := range r.webhooks {
				var got []string
				for _, summary := range []string{"delivered", "waiting", "failed", "skipped"} {
					var events []struct{ ID string }
					r.Must(t, 200, "GET", "/api/events?summary="+summary+"&webhook_id="+webhook, "").Into(t, &events)
					for _, e := range events {
						got = append(got, e.ID, summary)
					}
				}
				if !slices.Equal(got, []string{id, want[i]}) {
					t.Errorf("webhook %d has %v, want %s %s", i, got, id, want[i])
				}
			}
		}

		wantSummaries("skipped", "skipped", "skipped")
		r.wantSendable(1)
		wantSummaries("delivered", "delivered", "delivered")
	})
}

func TestSwitchedOffWebhookHasANoticeOfWhatItSkips(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		r := newUnsentRig(t, servertest.Start(t), "")
		r.PublishOrder(t)
		r.each("PATCH", "", `{"is_active":false}`)

		var concerns []struct {
			Kind, Message string
			DismissID     string `json:"dismiss_id"`
		}
		wantNotice := func(text string) {
			t.Helper()
			<-time.After(25 * time.Second)
			concerns = nil
			r.Must(t, 200, "GET", "/api/attention?webhooks=false", "").Into(t, &concerns)
			if (len(concerns) == 0) != (text == "") || text != "" && !strings.Contains(concerns[0].Message, text) {
				t.Fatalf("got %+v, want %q", concerns, text)
			}
			if attentionOf(t, r.Node).Needed && text != "" {
				t.Error("the notice needs attention")
			}
		}
		wantNotice("")

		// Another webhook gets the events, so they are wanted.
		r.Subscribe(t, r.receiver.URL, "")
		r.PublishOrder(t)
		wantNotice("at least 1 event since")

		r.Node = r.Restart()
		r.PublishOrder(t)
		wantNotice("at least 2 events since")

		r.Must(t, 200, "DELETE", "/api/attention/"+concerns[0].DismissID, "")
		r.PublishOrder(t)
		wantNotice("")

		r.each("PATCH", "", `{"is_active":true}`)
		r.each("PATCH", "", `{"is_active":false}`)
		r.PublishOrder(t)
		wantNotice("at least 1 event since")
	})
}
