package publishing

import (
	"testing"

	"github.com/omnisales/edgerelay/relay"
)

func TestBatchIsRefusedWithTheErrorThatAsksForARetry(t *testing.T) {
	const stored = ""
	for _, c := range []struct {
		codes []string
		want  string
	}{
		{[]string{relay.CodeInvalid, stored}, stored},
		{[]string{relay.CodeIDConflict, relay.CodeTooLarge}, relay.CodeInvalid},
		{[]string{relay.CodeInvalid, relay.CodeOverloaded}, relay.CodeOverloaded},
		{[]string{relay.CodeOverloaded, relay.CodeUnavailable}, relay.CodeUnavailable},
		{[]string{relay.CodeUnavailable, relay.CodeOutcomeUnknown, relay.CodeInvalid}, relay.CodeOutcomeUnknown},
	} {
		results := make([]relay.PublishResult, len(c.codes))
		for i, code := range c.codes {
			if code != stored {
				results[i].Err = &relay.Error{Code: code, Field: "data"}
			}
		}

		got := refusalOf(results)
		if (got == nil) != (c.want == stored) || got != nil && (got.Code != c.want || got.Field != "") {
			t.Errorf("%q: %+v, want %q", c.codes, got, c.want)
		}
	}
}
