//lint:file-ignore SA1019 The host in this file is written with the earlier names on purpose.

package tck_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/plugins/tck"
	"github.com/omnisales/edgerelay/relay"
)

// oldHost uses only the earlier names of package relay. Its plugin returns the body, and crashes if the body is null.
type oldHost struct{}

func (oldHost) Run(_, _ []byte, in *relay.ChainInput) (*relay.ChainResult, error) {
	step := relay.PluginStep{Name: "echo", Version: 1, Decision: relay.DecisionOutput}
	result := &relay.ChainResult{Verdict: relay.Verdict(0), Body: in.Body}
	if string(in.Body) == "null" {
		step.Decision, step.Broken = relay.DecisionError, true
		result.Verdict, result.Reason = relay.ChainFail, "echo@1: trapped"
	} else if in.Bodies && !in.Again {
		step.Output = in.Body
	}
	result.Steps, result.Shared = []relay.PluginStep{step}, !step.Broken
	return result, nil
}

func TestHostWithOldNamesIsAskedForOutput(t *testing.T) {
	body := json.RawMessage(`{"a":1}`)
	c := tck.Case{Body: body, Expect: map[string]json.RawMessage{"output": body}}
	in, config, err := c.Input()
	if err != nil {
		t.Fatal(err)
	}
	result, err := oldHost{}.Run(nil, config, in)
	if err != nil {
		t.Fatal(err)
	}
	if faults, err := c.Faults(tck.OutcomeOf(result)); len(faults) > 0 || err != nil {
		t.Errorf("faults %q, error %v", faults, err)
	}
}

func TestHostWithOldNamesReportsCrashes(t *testing.T) {
	faults := tck.CheckGuest(oldHost{}, nil)
	if len(faults) == 0 {
		t.Error("the crash was not noticed")
	}
	for _, fault := range faults {
		if !strings.HasPrefix(fault, "the body null,") || !strings.Contains(fault, "echo@1: trapped") {
			t.Errorf("unexpected fault: %s", fault)
		}
	}
}
