package cli

import (
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/sdk/client"
)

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
