package metastate

import (
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// An older node would ignore the plugin, and store what it removes.
func TestInboundPluginNeedsFormat10(t *testing.T) {
	in := relay.Inbound{Tenant: 1, ID: "in_1", Name: "shop", Provider: "custom", Plugin: &relay.InboundPlugin{Name: "mask"}}
	command, err := (&PutInbound{in}).Encode()
	if err != nil {
		t.Fatal(err)
	}

	_, needs, err := Check(command, state.Format9)
	if err != nil || needs != (state.Needs{Format: state.Format10, Field: "plugin"}) {
		t.Errorf("it needs %+v: %v", needs, err)
	}
}
