package deliver

import (
	"testing"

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
