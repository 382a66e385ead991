package registry

import (
	"fmt"
	"slices"
	"testing"

	"github.com/omnisales/edgerelay/relay"
)

func hook(ordinal, tenant uint32, events ...string) *relay.Webhook {
	return &relay.Webhook{Ordinal: ordinal, Tenant: tenant, ID: fmt.Sprintf("id-%d", ordinal), Revision: 7, Events: events, Active: true}
}

func resolve(r *Registry, tenant uint32, event string, channels ...string) []uint32 {
	var out []uint32
	for _, t := range r.Match(nil, tenant, event, channels, "") {
		out = append(out, t.Webhook)
	}
	return out
}

func TestEventsMatchWebhooksByPatternAndChannel(t *testing.T) {
	r := New()
	inactive, paused, channelled := hook(6, 1, "*"), hook(8, 1, "order.created"), hook(9, 1, "*")
	inactive.Active, paused.Paused, channelled.Channels = false, true, []string{"eu", "us"}
	r.Reset(Snapshot{Webhooks: []*relay.Webhook{hook(1, 1, "order.created"), hook(2, 1, "order.*"), hook(3, 1, "*", "order.*", "order.created"), hook(4, 2, "*"), hook(5, 1, "payment.*"), inactive, paused, channelled}})
	for _, c := range []struct {
		store    uint32
		event    string
		channels []string
		want     []uint32
	}{
		{1, "order.created", nil, []uint32{1, 2, 3, 8}},
		{1, "order.created", []string{"us"}, []uint32{1, 2, 3, 8, 9}},
		{1, "order.created", []string{"asia", "us", "eu"}, []uint32{1, 2, 3, 8, 9}},
		{1, "order.created", []string{"asia"}, []uint32{1, 2, 3, 8}},
		{1, "order.item.added", nil, []uint32{2, 3}},
		{1, "order", nil, []uint32{3}},
		{1, "orders.created", nil, []uint32{3}},
		{1, "webhook.failing", []string{"us"}, nil},
		{2, "order.created", nil, []uint32{4}},
		{3, "order.created", nil, nil},
	} {
		if got := resolve(r, c.store, c.event, c.channels...); !slices.Equal(got, c.want) {
			t.Errorf("store %d, %s, %v: %v, want %v", c.store, c.event, c.channels, got, c.want)
		}
		for _, w := range r.List(c.store, 0, 100) {
			if w.AcceptsEvents() && Matches(w, c.event, c.channels, "") != slices.Contains(c.want, w.Ordinal) {
				t.Errorf("%s, %v: one by one, webhook %d differs", c.event, c.channels, w.Ordinal)
			}
		}
	}
}

func TestEventsOfCustomers(t *testing.T) {
	r := New()
	green, blue, onEU := hook(2, 1, "order.*"), hook(3, 1, "*"), hook(4, 1, "order.created")
	green.Customer, blue.Customer, onEU.Customer, onEU.Channels = "green", "blue", "blue", []string{"eu"}
	r.Reset(Snapshot{Webhooks: []*relay.Webhook{hook(1, 1, "*"), green, blue, onEU, hook(5, 2, "*")}})
	for _, c := range []struct {
		customer string
		channels []string
		want     []uint32
	}{
		{"", nil, []uint32{1}},
		{"green", nil, []uint32{1, 2}},
		{"blue", nil, []uint32{1, 3}},
		{"blue", []string{"eu"}, []uint32{1, 3, 4}},
		{"blu", nil, []uint32{1}},
	} {
		var got []uint32
		for _, target := range r.Match(nil, 1, "order.created", c.channels, c.customer) {
			got = append(got, target.Webhook)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("customer %q: %v, want %v", c.customer, got, c.want)
		}
		for _, w := range r.List(1, 0, 100) {
			if Matches(w, "order.created", c.channels, c.customer) != slices.Contains(c.want, w.Ordinal) {
				t.Errorf("customer %q: one by one, webhook %d differs", c.customer, w.Ordinal)
			}
		}
	}
}

func TestWatchersSeeEveryChange(t *testing.T) {
	r := New()
	var told []uint32
	stop := r.Watch(func(o uint32) { told = append(told, o) })
	r.Put(hook(1, 1, "a.b"))
	r.Put(hook(2, 1, "*"))
	changed := hook(1, 1, "c.d")
	r.Put(changed)
	if got := resolve(r, 1, "a.b"); !slices.Equal(got, []uint32{2}) {
		t.Errorf("the old pattern still matches: %v", got)
	}
	if r.Find(1, "id-1") != changed || r.Find(2, "id-1") != nil || r.Find(1, "id-9") != nil {
		t.Error("find")
	}
	r.Delete(2)
	stop()
	r.Delete(1)
	if !slices.Equal(told, []uint32{1, 2, 1, 2}) || len(resolve(r, 1, "c.d")) != 0 || r.Webhook(1) != nil {
		t.Errorf("told %v", told)
	}
}

func TestWebhooksAreListedInPages(t *testing.T) {
	r := New()
	for i := uint32(1); i <= 7; i++ {
		r.Put(hook(i, 1, "*"))
	}
	var got []uint32
	for before := uint32(0); ; {
		page := r.List(1, before, 3)
		if len(page) == 0 {
			break
		}
		for _, w := range page {
			got = append(got, w.Ordinal)
		}
		before = page[len(page)-1].Ordinal
	}
	if !slices.Equal(got, []uint32{7, 6, 5, 4, 3, 2, 1}) {
		t.Errorf("got %v", got)
	}
}

// The cost must not grow with webhooks that do not match, by type or by channel.
func BenchmarkMatch(b *testing.B) {
	for _, n := range []uint32{100, 100_000} {
		for _, by := range []string{"type", "channel"} {
			b.Run(fmt.Sprintf("%s/%d", by, n), func(b *testing.B) { benchmarkMatch(b, n, by == "channel") })
		}
	}
}

func benchmarkMatch(b *testing.B, n uint32, channels bool) {
	r := New()
	var all []*relay.Webhook
	for i := uint32(1); i <= n; i++ {
		w := hook(i, 1, "order.*")
		switch {
		case i%(n/10) == 0:
		case channels:
			w.Channels = []string{fmt.Sprintf("customer-%d", i)}
		default:
			w.Events = []string{fmt.Sprintf("type%d.created", i)}
		}
		all = append(all, w)
	}
	r.Reset(Snapshot{Webhooks: all})
	dst, of := make([]relay.Target, 0, 16), []string{"eu", "us"}
	b.ReportAllocs()
	for b.Loop() {
		if dst = r.Match(dst[:0], 1, "order.created", of, ""); len(dst) != 10 {
			b.Fatal(len(dst))
		}
	}
}
