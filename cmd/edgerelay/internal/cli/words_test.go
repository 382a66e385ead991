package cli

import (
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/sdk/client"
)

func TestStatesOfOlderNodesHaveASummary(t *testing.T) {
	for want, names := range map[string]string{
		"active":  "active",
		"delayed": "retry_after no_leader retrying limited slow_receiver slow_plugins",
		"failing": "plugin_stopped login_needed on_hold plugin_failing failing key_blocked filter_failing at_sender",
		"paused":  "paused all_paused",
		"off":     "switched_off",
	} {
		for name := range strings.FieldsSeq(names) {
			if got := StateSummary(client.WebhookState{Name: name}); got != want {
				t.Errorf("%s is %s, want %s", name, got, want)
			}
		}
	}
}

func TestWarningsOfAQuestionAreNotRepeatedWithTheResult(t *testing.T) {
	var out strings.Builder
	s := &Session{Terminal: &Terminal{Out: &out, Err: &out}}
	if err := (&Consent{Yes: true}).ConfirmLosses(t.Context(), s, []string{"one risk. Also, another risk"}); err != nil {
		t.Fatal(err)
	}

	s.PrintWarnings([]client.Warning{{Message: "one risk"}, {Message: "another risk"}, {Message: "a note"}})
	if out.String() != "warning: one risk. Also, another risk\nwarning: a note\n" {
		t.Error(out.String())
	}
}
