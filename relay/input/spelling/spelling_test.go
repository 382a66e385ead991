package spelling

import (
	"slices"
	"strings"
	"testing"
)

func TestDidYouMean(t *testing.T) {
	types := slices.Values([]string{"order.created", "order.updated", "refund.created", "email.sent"})
	for word, want := range map[string]string{
		"order.creatd":   ` (did you mean "order.created"?)`,
		"ordre.created":  ` (did you mean "order.created"?)`,
		"order.update":   ` (did you mean "order.updated"?)`,
		"email.snt":      ` (did you mean "email.sent"?)`,
		"email.sent":     "", // it is known, so the mistake is elsewhere
		"invoice.paid":   "",
		"x":              "",
		"":               "",
		"ordercreated":   ` (did you mean "order.created"?)`,
		"Order.Created":  ` (did you mean "order.created"?)`,
		"order.créated!": ` (did you mean "order.created"?)`,
	} {
		if got := DidYouMean(word, types); got != want {
			t.Errorf("%q: %q, want %q", word, got, want)
		}
	}
}

func TestDidYouMeanComparesFewLongWords(t *testing.T) {
	long, compared := strings.Repeat("a", 127), 0
	DidYouMean(long+"b", func(yield func(string) bool) {
		for compared < 200 && yield(long+"c") {
			compared++
		}
	})
	if compared > 10 {
		t.Errorf("%d words were compared", compared)
	}
}
