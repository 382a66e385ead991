package registry

import (
	"slices"
	"testing"

	"github.com/omnisales/edgerelay/relay"
)

const minute = 60_000

// changed returns a webhook that was created at minute 10, and then changed once every ten minutes.
func changed(changes ...func(*relay.Webhook)) *relay.Webhook {
	w := hook(1, 1, "order.*")
	w.CreatedAt = 10 * 60
	w.RecordSubscription(nil, 10*minute)
	for i, change := range changes {
		next := *w
		change(&next)
		next.UpdatedAt = int64(20+10*i) * 60
		next.RecordSubscription(w, next.UpdatedAt*1000)
		w = &next
	}
	return w
}

func TestReasonIsThatOfTheEventsTime(t *testing.T) {
	off := func(w *relay.Webhook) { w.Active = false }
	on := func(w *relay.Webhook) { w.Active = true }
	rename := func(w *relay.Webhook) { w.Name += "x" }
	filter := func(source string) func(*relay.Webhook) { return func(w *relay.Webhook) { w.Filter = source } }
	channel := func(names ...string) func(*relay.Webhook) { return func(w *relay.Webhook) { w.Channels = names } }
	events := func(names ...string) func(*relay.Webhook) { return func(w *relay.Webhook) { w.Events = names } }
	ofOlderRelease := changed(off, on)
	ofOlderRelease.SubscribedAt, ofOlderRelease.Earlier = 0, nil
	large, small := filter("data.total > 100"), filter("data.total < 100")
	often := changed(slices.Repeat([]func(*relay.Webhook){off, on}, 11)...)
	for _, c := range []struct {
		name   string
		w      *relay.Webhook
		at     int64
		erased bool
		want   Reason
	}{
		{"before its creation", changed(off), 5 * minute, false, CreatedLater},
		{"switched on again", changed(off, on), 25 * minute, false, SwitchedOff},
		{"renamed often", changed(append([]func(*relay.Webhook){off}, slices.Repeat([]func(*relay.Webhook){rename}, 30)...)...), 25 * minute, false, SwitchedOff},
		{"filter removed", changed(large, filter("")), 25 * minute, false, FilterRefused},
		{"filter removed and data erased", changed(large, filter("")), 25 * minute, true, FilterRefused},
		{"channel removed", changed(channel("eu"), channel()), 25 * minute, false, OtherChannel},
		{"subscribed later", changed(events("payment.*"), events("*")), 25 * minute, false, OtherType},
		{"while switching on was committed", changed(off, on), 30*minute + 5, false, SwitchedOff},
		{"the same with a filter that it passes", changed(small, off, on), 40*minute + 5, false, SwitchedOff},
		{"refused just after switching on", changed(large, off, on), 40*minute + 5, false, FilterRefused},
		{"the same without data", changed(large, off, on), 40*minute + 5, true, Unknown},
		{"changed by an older release", ofOlderRelease, 25 * minute, false, Unknown},
		{"before its creation by an older release", ofOlderRelease, 5 * minute, false, CreatedLater},
		{"more changes than are kept", often, 25 * minute, false, Unknown},
		{"the oldest change that is kept", often, 45 * minute, false, SwitchedOff},
	} {
		e := &relay.Event{Type: "order.created", AcceptedAt: c.at, Data: []byte(`{"total":5}`)}
		if c.erased {
			e.Data = nil
		}
		r := New()
		r.Put(c.w)
		if got, _ := r.Explain(e).WhyNotSent(c.w); got != c.want {
			t.Errorf("%s: %s, want %s", c.name, got, c.want)
		}
	}
}

func TestEveryWebhookThatPublishingSkipsHasAReason(t *testing.T) {
	for bits := range 1 << 7 {
		has := func(bit int) bool { return bits>>bit&1 == 1 }
		w := changed(func(w *relay.Webhook) {
			w.Active = has(0)
			w.Customer = map[bool]string{true: "green"}[has(1)]
			w.Channels = map[bool][]string{true: {"eu"}}[has(2)]
			w.Events = map[bool][]string{true: {"*"}, false: {"payment.*"}}[has(3)]
			w.Filter = map[bool]string{true: "data.total > 100"}[has(4)]
		})
		e := &relay.Event{Tenant: 1, Type: "order.created", AcceptedAt: 25 * minute, Data: []byte(`{"total":5}`)}
		e.Customer, e.Channels = map[bool]string{true: "green"}[has(5)], map[bool][]string{true: {"eu"}}[has(6)]
		r := New()
		r.Put(w)
		targets, _, _ := r.ApplyFilters(r.Match(nil, 1, e.Type, e.Channels, e.Customer), e.Type, e.Data)
		if reason, _ := r.Explain(e).WhyNotSent(w); (reason == Unknown) != (len(targets) == 1) {
			t.Errorf("case %07b has %d targets and the reason %s", bits, len(targets), reason)
		}
	}
}
