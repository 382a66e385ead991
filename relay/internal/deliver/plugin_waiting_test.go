package deliver

import (
	"context"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay"
)

func TestErasedEventWaitingForChainIsNotSent(t *testing.T) {
	s := newTestNode(t)
	entered, release := make(chan string, 10), make(chan struct{})
	s.plugins["hang"] = func(in *relay.ChainInput, _ []byte) relay.ChainResult {
		entered <- in.EventID
		<-release
		return relay.ChainResult{}
	}
	rc := newReceiver(t, nil)
	w := s.subscribe(rc.URL, nil)
	s.attach(w, "hang")
	ids := s.publish(3, w)
	<-entered
	s.eventually(func() bool { return s.engine.Stats().Waiting == 2 })
	for sequence := range uint64(2) {
		if err := s.Service.Events.Erase(context.Background(), 0, sequence+1); err != nil {
			t.Fatal(err)
		}
	}
	close(release)
	s.awaitState(ids[0], relay.Cancelled)
	s.awaitState(ids[1], relay.Cancelled)
	s.awaitState(ids[2], relay.Succeeded)
	if _, n := rc.count(); n != 1 {
		t.Errorf("%d requests", n)
	}
}

// A plugin that hangs leaves workers, memory and slots of its host to other webhooks, even if many deliveries wait for
// it.
func TestHangingPluginDelaysNoOther(t *testing.T) {
	longtest.Skip(t)
	s := newTestNode(t)
	s.bounds = &bounds{events: 64, deliveries: 64, bytes: 1 << 20, laneParked: 16}
	s.plugins["quick"] = unchanged
	release, entered := make(chan struct{}), make(chan struct{}, 10_000)
	s.plugins["hang"] = func(*relay.ChainInput, []byte) relay.ChainResult {
		entered <- struct{}{}
		<-release
		return relay.ChainResult{}
	}
	s.restart()
	s.engine.opt.MaxPerHost = 8
	rc := newReceiver(t, nil)
	slow, quick, plain := s.subscribe(rc.URL+"/slow", nil), s.subscribe(
		rc.URL+"/quick",
		nil,
	), s.subscribe(rc.URL+"/plain", nil)
	s.attach(slow, "hang")
	s.attach(quick, "quick")
	for _, id := range s.publish(20, quick) { // afterwards the lane counts as quick
		s.awaitState(id, relay.Succeeded)
	}
	ids := s.publish(500, slow, quick, plain)
	for _, id := range ids {
		s.eventually(func() bool {
			d := s.states(id)
			return d[1].State == relay.Succeeded && d[2].State == relay.Succeeded
		})
	}
	if st := s.engine.Stats(); st.ChainsRunning != 1 || len(entered) != 1 {
		t.Errorf("%d chains are running, %d have started", st.ChainsRunning, len(entered))
	}
	close(release)
	for _, id := range ids {
		s.eventually(func() bool { return s.states(id)[0].State == relay.Succeeded })
	}
	s.eventually(func() bool { return s.engine.Stats().InFlight == 0 })
	if st := s.engine.Stats(); st.ChainsRunning != 0 || st.Waiting != 0 {
		t.Errorf("at the end: %+v", st)
	}
}

// Deliveries that wait for their chain when the leader term ends are delivered by the next dispatcher.
func TestDeliveriesWaitingForChainSurviveStop(t *testing.T) {
	s := newTestNode(t)
	hang := make(chan struct{})
	s.plugins["hang"] = func(*relay.ChainInput, []byte) relay.ChainResult {
		<-hang
		return relay.ChainResult{}
	}
	rc := newReceiver(t, nil)
	w := s.subscribe(rc.URL, nil)
	s.attach(w, "hang")
	ids := s.publish(20, w)
	s.eventually(func() bool { return s.engine.Stats().Waiting > 0 })
	go func(e *Engine) {
		for over := false; !over; <-time.After(time.Millisecond) {
			e.mu.Lock()
			over = len(e.leading) == 0 // the drain is over
			e.mu.Unlock()
		}
		close(hang)
	}(s.engine)
	s.restart()
	s.attach(w, "hang")
	for _, id := range ids {
		s.awaitState(id, relay.Succeeded)
	}
	if n, requests := rc.count(); n != 20 || requests != 20 {
		t.Errorf("%d requests for %d events", requests, n)
	}
}
