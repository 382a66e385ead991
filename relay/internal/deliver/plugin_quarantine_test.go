package deliver

import (
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/pluginchain"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// A plugin version that crashes on five events in a row pauses the webhook. Pending deliveries keep their remaining
// attempts.
func TestCrashingPluginIsQuarantined(t *testing.T) {
	s := newTestNode(t)
	var fixed atomic.Bool
	var events atomic.Int64
	var seen sync.Map
	stopped := make(chan struct{})
	s.plugins["shaky"] = func(in *relay.ChainInput, body []byte) relay.ChainResult {
		if fixed.Load() {
			return relay.ChainResult{}
		}
		if _, retry := seen.LoadOrStore(in.EventID, true); !retry && events.Add(1) > pluginchain.MaxCrashes {
			<-stopped // how many crash before the webhook is paused depends on timing
		}
		return breaks(in, body)
	}
	s.plugins["sound"] = unchanged
	rc := newReceiver(t, nil)
	w := s.subscribe(rc.URL, func(w *relay.Webhook) { w.MaxRetries = 50 })
	s.attach(w, "sound", "shaky")
	ids := s.publish(30, w)
	if got := <-s.quarantined; got != "shaky@1" {
		t.Fatalf("%s was quarantined", got)
	}
	close(stopped)
	s.eventually(func() bool {
		waiting, err := partitionstate.ReadBacklog(replicatest.Readers(s.Service.Partitions)[0], w.Ordinal, 0, 100)
		return err == nil && len(waiting) > 0 && s.engine.Stats().InFlight == 0
	})
	attempts, _ := s.log(w)
	attempts = slices.DeleteFunc(attempts, func(a relay.Attempt) bool { return a.Attempt > 1 })
	if len(attempts) > pluginchain.MaxCrashes+max(2, runtime.GOMAXPROCS(0)) {
		t.Errorf("%d first attempts before the webhook was paused", len(attempts))
	}
	fixed.Store(true)
	released := *s.Registry.Webhook(w.Ordinal)
	released.Quarantined = nil
	s.Registry.Put(&released)
	for _, id := range ids {
		s.awaitState(id, relay.Succeeded)
	}
}

// pausedWith publishes events to a paused webhook with a chain, gives the webhook another chain, and resumes it.
func (t *testNode) pausedWith(events int, old string, config, current string) (*relay.Webhook, []string) {
	rc := newReceiver(t.t, nil)
	w := t.subscribe(rc.URL, func(w *relay.Webhook) { w.Paused = true })
	t.attach(w, old)
	ids := t.publish(events, w)
	t.configure(w, config, current)
	free := *t.Registry.Webhook(w.Ordinal)
	free.Paused = false
	t.Registry.Put(&free)
	return w, ids
}

func TestWaitingDeliveriesTakeCorrectedPlugin(t *testing.T) {
	s := newTestNode(t)
	var crashes atomic.Int64
	s.plugins["shaky"] = func(in *relay.ChainInput, body []byte) relay.ChainResult {
		crashes.Add(1)
		return breaks(in, body)
	}
	const corrected = `{"corrected":true}`
	s.plugins["shaky"+corrected] = unchanged
	w, ids := s.pausedWith(50, "shaky", corrected, "shaky")
	for _, id := range ids {
		s.awaitState(id, relay.Succeeded)
	}
	if n := crashes.Load(); n > 0 {
		t.Errorf("the old plugin was called %d times", n)
	}
	attempts, details := s.log(w)
	if len(attempts) != len(ids) {
		t.Errorf("%d attempts for %d deliveries", len(attempts), len(ids))
	}
	for i, v := range details {
		if now := s.Registry.Revision(w.Ordinal); v.Revision != now || v.Plugins[0].Crashed {
			t.Errorf("attempt %d names revision %d, want %d: %+v", i, v.Revision, now, v.Plugins)
		}
	}
}

// On a busy node, every call exceeds the usual time. Extra time tells an endless loop from a good plugin.
func TestBusyNodeQuarantinesOnlyTheEndlessLoop(t *testing.T) {
	s := newTestNode(t)
	timeout := relay.ChainResult{Verdict: relay.ChainFail, Steps: []relay.PluginStep{{NodeFailed: true}}}
	for name, run := range (script{"good": unchanged, "endless": breaks}) {
		s.plugins[name] = func(in *relay.ChainInput, body []byte) relay.ChainResult {
			if !in.ExtraTime {
				return timeout
			}
			return run(in, body)
		}
	}

	const events = 4 * pluginchain.MaxCrashes
	rc := newReceiver(t, nil)
	good := s.subscribe(rc.URL, nil)
	s.attach(good, "good")
	for _, id := range s.publish(events, good) {
		s.awaitAttempt(id)
	}

	endless := s.subscribe(rc.URL, nil)
	s.attach(endless, "endless")
	s.publish(events, endless)
	s.eventually(func() bool { return len(s.quarantined) > 0 })
	if got := <-s.quarantined; got != "endless@1" {
		t.Errorf("%s was quarantined", got)
	}
}
