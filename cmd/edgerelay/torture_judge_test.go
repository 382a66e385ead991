//go:build linux && e2e

package main

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/omnisales/edgerelay/plugins/examples"
	"github.com/omnisales/edgerelay/sdk/client"
)

// subscribe creates the webhooks, and returns them by the path of their receiver.
func (l *lab) subscribe() map[string]*client.Webhook {
	api := l.api(0)
	_, err := api.PushPlugin(l.Context(), "large", examples.LargeOrders, client.PushOptions{})
	l.check(err)
	hooks := map[string]*client.Webhook{}
	for at, f := range map[string]client.WebhookFields{
		atAll:     {MaxRetries: 50, Ordered: new(false)},
		atOrdered: {MaxRetries: 50, Ordered: new(true)},
		atLarge:   {MaxRetries: 50, Plugins: []client.PluginUse{{Name: "large", Config: json.RawMessage(`{"min_total":50}`)}}},
		atBroken:  {MaxRetries: 1, AutoReplay: new(false), Events: []string{"order.cancelled"}},
	} {
		f.Name, f.URL = at, l.seen.url+at
		if f.Events == nil {
			f.Events = []string{"order.*"}
		}
		h, err := api.CreateWebhook(l.Context(), f)
		l.check(err)
		hooks[at] = h
	}
	return hooks
}

// calm waits until as many deliveries have arrived as there are events now.
func (l *lab) calm() {
	goal, _ := l.seen.counts()
	l.until("deliveries go on", func() bool {
		n, _ := l.seen.counts()
		return n > goal+len(l.load.laps)
	})
}

// storms publishes the event of each storm once more, which has to be a duplicate.
func (l *lab) storms() {
	t := l.load
	t.stop = make(chan struct{})
	for i, id := range t.storms {
		node, e := i, sentEvent{id: id, event: "order.created"}
		if t.deliver(&node, &e); e.fresh > 0 {
			l.Errorf("%s was forgotten", id)
		}
	}
}

// settled waits until only the deliveries to the broken receiver are pending.
func (l *lab) settled(hooks map[string]*client.Webhook) {
	for _, at := range []string{atAll, atOrdered, atLarge} {
		var s *client.Stats
		l.until("nothing pending to "+at, func() (ok bool) {
			var err error
			s, err = l.api(l.rng.IntN(len(l.nodes))).GetStats(l.Context(), hooks[at].ID, "24h")
			return err == nil && s.Pending == 0
		})
		accepted := len(l.load.history)
		// Events whose response was lost at the end of the load may have been accepted too.
		if int(s.Deliveries) < accepted || int(s.Deliveries) > accepted+len(l.load.laps) {
			l.Errorf("%s has %d deliveries of %d acknowledged events", at, s.Deliveries, accepted)
		}
	}
}

// judge checks every acknowledged event at the nodes and the receiver.
func (l *lab) judge(hooks map[string]*client.Webhook) {
	for _, fault := range slices.Concat(l.load.faults, l.seen.swapped) {
		l.Error(fault)
	}
	var next atomic.Int64
	var working sync.WaitGroup
	states := map[string]int{}
	var mu sync.Mutex
	for i := range 8 {
		working.Go(func() {
			api := l.api(i % len(l.nodes))
			for {
				at := int(next.Add(1)) - 1
				if at >= len(l.load.history) {
					return
				}
				found, wrong := l.trace(api, &l.load.history[at], hooks)
				mu.Lock()
				for _, state := range found {
					states[state]++
				}
				mu.Unlock()
				if wrong != "" {
					l.Errorf("%s: %s", l.load.history[at].id, wrong)
				}
			}
		})
	}
	working.Wait()
	l.Logf("deliveries: %v", states)
}

// trace returns the states of an acknowledged event's deliveries, and what is wrong with them.
func (l *lab) trace(api *client.Client, e *sentEvent, hooks map[string]*client.Webhook) (states []string, wrong string) {
	got, err := api.GetEvent(l.Context(), e.id, e.key)
	if err != nil {
		return nil, "lost: " + err.Error()
	}
	want := map[string]string{atAll: "succeeded", atOrdered: "succeeded", atLarge: "succeeded"}
	if !e.large {
		want[atLarge] = "filtered"
	}
	if e.event == "order.cancelled" {
		want[atBroken] = "pending retrying dead"
	}
	if len(got.Deliveries) != len(want) {
		return nil, fmt.Sprintf("%d deliveries, not %d", len(got.Deliveries), len(want))
	}
	for at, status := range want {
		i := slices.IndexFunc(got.Deliveries, func(d client.Delivery) bool { return d.WebhookID == hooks[at].ID })
		if i < 0 {
			return nil, "no delivery to " + at
		}
		now := got.Deliveries[i].Status
		states = append(states, now)
		if !strings.Contains(status, now) {
			return states, fmt.Sprintf("%s to %s, not %s", now, at, status)
		}
		if took := l.seen.took(at, e.id); at != atBroken && took != (now == "succeeded") {
			return states, fmt.Sprintf("%s to %s; the receiver has it: %t", now, at, took)
		}
	}
	if e.fresh > 1 || e.fresh == 0 && e.tries == 1 {
		return states, fmt.Sprintf("it was new %d times in %d tries", e.fresh, e.tries)
	}
	return states, ""
}
