package flows_test

import (
	"crypto/rand"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"go.uber.org/goleak"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/relay/internal/replica"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// node is a service whose tenant 1 is under test.
type node struct {
	*replicatest.Instance
	t  *testing.T
	fs vfs.FS
}

// withNode runs a test on one node, from a Monday at 09:00.
func withNode(t *testing.T, test func(n node)) {
	longtest.Skip(t)
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		<-time.After(time.Until(time.Date(2026, 10, 5, 9, 0, 0, 0, time.UTC)))
		n := node{&replicatest.Instance{}, t, vfs.NewMem()}
		n.start()
		defer n.Close(t)
		test(n)
	})
}

func (n node) start() {
	n.Start(n.t, n.fs, func(opt *replica.Options, _ *replica.Consumers) {
		opt.Retention = func() time.Duration { return 7 * 24 * time.Hour }
	})
	replicatest.Eventually(n.t, func() bool { return n.Service.Cluster.Ready() == nil })
}

// stopFor counts from the start of the current minute.
func (n node) stopFor(d time.Duration) {
	n.Close(n.t)
	<-time.After(time.Until(time.Now().Truncate(time.Minute).Add(d)))
	n.start()
}

func (n node) must(err error) {
	n.t.Helper()
	if err != nil {
		n.t.Fatal(err)
	}
}

func (n node) save(w relay.Webhook) relay.Webhook {
	n.t.Helper()
	saved, err := n.Service.Changes.PutWebhook(n.t.Context(), &w)
	n.must(err)
	return *saved
}

func webhook(pattern string, channels ...string) relay.Webhook {
	return relay.Webhook{Tenant: 1, ID: rand.Text(), Events: []string{pattern}, Channels: channels, Active: true}
}

func (n node) publish(count int, like relay.Event) {
	n.t.Helper()
	events := make([]partitionstate.NewEvent, count)
	for i := range events {
		events[i] = replicatest.Event(rand.Text())
		events[i].Event.Type = like.Type
		events[i].Event.Channels = like.Channels
		events[i].Event.Customer = like.Customer
	}

	_, err := n.Service.Publisher.Accept(n.t.Context(), events)
	n.must(err)
}

// trade publishes four events of each type a minute.
func (n node) trade(minutes int, types ...string) {
	for range minutes {
		for _, name := range types {
			n.publish(4, relay.Event{Type: name})
		}
		<-time.After(time.Minute)
	}
}

// want checks the silences after 20 seconds.
func (n node) want(want ...string) []concern.Silence {
	n.t.Helper()
	<-time.After(20 * time.Second)
	listed, err := n.Service.Flows.List(partitionstate.AllTenants)
	n.must(err)

	var got []string
	for _, s := range listed {
		text := fmt.Sprint(s.Kind, " ", s.Type, " ", s.Count)
		if s.Webhook != 0 {
			text += fmt.Sprint(" to ", s.Webhook)
		}
		got = append(got, text)
	}
	if !slices.Equal(got, want) {
		n.t.Fatalf("got %q, want %q", got, want)
	}

	if others, _ := n.Service.Flows.List(2); len(others) > 0 {
		n.t.Fatalf("another tenant sees %+v", others)
	}
	return listed
}

func TestStoppedFlowIsListedUntilItReturnsOrIsDismissed(t *testing.T) {
	withNode(t, func(n node) {
		n.save(webhook("*"))
		search := n.save(webhook("product"))
		for range 2 {
			for range 32 { // a stopped node is faster to simulate
				n.publish(20, relay.Event{Type: "order"})
				n.publish(20, relay.Event{Type: "product"})
				n.stopFor(5 * time.Minute)
			}
			n.stopFor(24*time.Hour - 160*time.Minute)
		}

		n.stopFor(40 * time.Minute)
		n.trade(21, "order", "product")
		search.Filter = "data.n == 2"
		search = n.save(search)
		n.trade(9, "product")
		listed := n.want("stopped order 240", "stopped product 240 to 2")

		n.publish(1, relay.Event{Type: "order"}) // somebody's test
		n.trade(1, "product")
		n.want("stopped order 240", "stopped product 240 to 2")

		n.must(n.Service.Flows.Dismiss(n.t.Context(), listed[0]))
		n.trade(9, "product")
		n.stopFor(12 * time.Hour)
		n.trade(1, "product")
		n.want("stopped product 240 to 2")

		search.Filter = ""
		n.save(search)
		n.trade(20, "order", "product")
		n.want()

		n.trade(10, "product")
		n.want("young order 240")
	})
}

func TestNewFlowThatStopsAfterAChangeOfItsWebhookNeedsAttention(t *testing.T) {
	withNode(t, func(n node) {
		n.save(webhook("*"))
		books := n.save(webhook("order"))
		n.trade(21, "order")

		books.Filter = "data.n == 2"
		books.UpdatedAt = time.Now().Unix()
		n.save(books)
		n.trade(9, "order")

		n.want("stopped order 240 to 2")
	})
}

func TestOnlyAChangeThatSelectsEventsCountsAsACause(t *testing.T) {
	withNode(t, func(n node) {
		n.save(webhook("*"))
		books := webhook("order", "eu")
		books = n.save(books)
		for range 21 {
			n.publish(4, relay.Event{Type: "order", Channels: []string{"eu"}})
			<-time.After(time.Minute)
		}

		books.Description = "Bookkeeping"
		books.UpdatedAt = time.Now().Unix()
		n.save(books)
		n.trade(9, "order")

		n.want("young order 240 to 2")
	})
}

func TestTypeThatMovesToAnotherWebhookIsNoSilence(t *testing.T) {
	withNode(t, func(n node) {
		n.save(webhook("*"))
		old := n.save(webhook("order"))
		n.trade(21, "order")

		old.Events = []string{"refund"}
		n.save(old)
		n.trade(9, "order")
		n.want("stopped order 240 to 2")

		n.save(webhook("order"))
		n.trade(1, "order")
		n.want()

		n.trade(10, "order")
		n.want()
	})
}

func TestFlowsOfADeletedEndpointMayStop(t *testing.T) {
	withNode(t, func(n node) {
		shop := &relay.Inbound{Tenant: 1, ID: "in", Name: "shop", Provider: "shopify"}
		n.must(n.Service.Changes.PutInbound(n.t.Context(), shop))
		n.save(webhook("*"))
		n.trade(25, "shop.order", "product")

		n.must(n.Service.Changes.DeleteInbound(n.t.Context(), shop))
		n.trade(5)
		n.want("young product 240")
	})
}

func TestEndOfATrialIsNoSilence(t *testing.T) {
	withNode(t, func(n node) {
		n.save(webhook("*"))
		n.trade(3)
		for range 10 {
			n.publish(8, relay.Event{Type: "order"})
			<-time.After(time.Minute)
		}

		for range 8 {
			n.trade(5)
			n.want()
		}
	})
}

func TestEndOfAnImportIsListedForAnHour(t *testing.T) {
	withNode(t, func(n node) {
		n.save(webhook("*"))
		n.trade(25, "product", "webhook.failing")
		n.trade(5)
		n.want("young product 240")

		n.stopFor(70 * time.Minute)
		n.want()
	})
}

func TestUnwantedTypeMayStop(t *testing.T) {
	withNode(t, func(n node) {
		n.save(webhook("order"))
		n.trade(25, "product")
		n.trade(6)

		listed, err := n.Service.Flows.List(1)
		if err != nil || len(listed) != 1 || listed[0].Kind != concern.SilenceUnwanted {
			t.Errorf("got %+v, %v", listed, err)
		}
	})
}

func TestDowntimeIsNoSilence(t *testing.T) {
	withNode(t, func(n node) {
		n.save(webhook("*"))
		n.trade(20, "order")
		n.stopFor(6 * time.Minute)
		n.want()
	})
}

func TestWrongChannelIsListedUntilASideIsCorrected(t *testing.T) {
	withNode(t, func(n node) {
		n.save(webhook("*", "us", "EU"))
		n.publish(5, relay.Event{Type: "order", Channels: []string{"eu"}})
		n.publish(7, relay.Event{Type: "order", Channels: []string{"us"}})
		n.publish(3, relay.Event{Type: "refund", Channels: []string{"US"}})
		n.want("unwanted order 5", "unwanted refund 3")

		n.stopFor(11 * time.Minute)
		n.want("unwanted order 5", "unwanted refund 3")

		n.save(webhook("*", "eu"))
		n.want("unwanted refund 3")

		n.publish(1, relay.Event{Type: "refund", Channels: []string{"us"}})
		n.want()
	})
}

func TestFiltersAndCustomersMayLeaveEventsOut(t *testing.T) {
	withNode(t, func(n node) {
		filtered := webhook("order")
		filtered.Filter = "data.n == 2"
		n.save(filtered)
		ofCustomer := webhook("invoice")
		ofCustomer.Customer = "a"
		n.save(ofCustomer)

		n.publish(30, relay.Event{Type: "order"})
		n.publish(1, relay.Event{Type: "invoice", Customer: "a"})
		n.publish(30, relay.Event{Type: "invoice", Customer: "b"})
		n.publish(1, relay.Event{Type: "webhook.failing"})
		n.want()
	})
}

func TestEndpointWithoutWebhookIsUnconnected(t *testing.T) {
	withNode(t, func(n node) {
		shop := &relay.Inbound{Tenant: 1, ID: "in", Name: "shop", Provider: "shopify"}
		n.must(n.Service.Changes.PutInbound(n.t.Context(), shop))
		n.save(webhook("shop.orders.created"))

		n.publish(19, relay.Event{Type: "shop.orders.create"})
		n.want("unwanted shop.orders.create 19")

		n.publish(1, relay.Event{Type: "shop.products.update"})
		n.want("unconnected shop.* 20")

		n.stopFor(48 * time.Hour)
		n.want("unconnected shop.* 20")

		// The only wanted type has no recent event.
		n.save(webhook("shop.orders.create"))
		n.publish(30, relay.Event{Type: "shop.products.update"})
		listed := n.want("unwanted shop.products.update 30")

		n.must(n.Service.Flows.Dismiss(n.t.Context(), listed[0]))
		n.stopFor(48 * time.Hour)
		n.want()
		n.publish(100, relay.Event{Type: "shop.products.update"})
		n.want()
	})
}

func TestSilencesOutlastTheirLeader(t *testing.T) {
	longtest.Skip(t)
	replicatest.WithThreeNodes(t, func(c *replicatest.Cluster) {
		at := func(name string) node { return node{Instance: c.Nodes[name].Instance, t: c.TB.(*testing.T)} }
		at("n1").publish(30, relay.Event{Type: "order"})
		at("n2").want("unwanted order 30")

		c.Kill(c.MetaLeader())
		at(c.Up()[0]).want("unwanted order 30")

		at(c.Up()[0]).save(webhook("order"))
		at(c.Up()[1]).want()
	})
}
