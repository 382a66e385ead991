package deliver

import (
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

func TestConfigThatTheWebhookNoLongerHasIsMaskedBeforeItIsStored(t *testing.T) {
	s := newTestNode(t)
	s.plugins["tell"] = func(*relay.ChainInput, []byte) relay.ChainResult {
		return relay.ChainResult{Verdict: relay.ChainFail, Reason: "bad earlier-key"}
	}
	w := s.subscribe("http://127.0.0.1:1", nil)
	s.configure(w, `{"key":"earlier-key"}`, "tell")
	changed := *s.Registry.Webhook(w.Ordinal)
	changed.Plugins = nil // the event's revision still has the plugin
	s.Registry.Put(&changed)
	s.awaitState(s.publish(1, w)[0], relay.Dead)
	attempts, details := s.log(w)
	if a, v := attempts[0], details[0]; a.Error != "plugin: tell@1: bad ***" || v.Plugins[0].Reason != "bad ***" || !v.Masked {
		t.Errorf("%s %+v", a.Error, v)
	}
}

func TestDetailsBudgetSavesUpOneSecond(t *testing.T) {
	const perSecond = 4096
	var budget detailsBudget
	now := time.Unix(1_700_000_000, 0)

	for i, step := range []struct {
		pause time.Duration
		size  int
		fits  bool
	}{
		{0, 4000, true},
		{0, 97, false},
		{0, 96, true},
		{time.Second / 2, 2049, false},
		{0, 2048, true},
		{time.Hour, 4097, false},
		{0, 4096, true},
	} {
		now = now.Add(step.pause)
		if fits := budget.take(step.size, perSecond, now); fits != step.fits {
			t.Errorf("step %d: %d bytes fit: %v, want %v", i, step.size, fits, step.fits)
		}
	}
}

func TestDetailsBudgetOfZeroKeepsNothing(t *testing.T) {
	var budget detailsBudget
	if budget.take(1, 0, time.Unix(1_700_000_000, 0)) {
		t.Error("a byte fits")
	}
}
