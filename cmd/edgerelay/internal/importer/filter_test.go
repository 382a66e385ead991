package importer

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay/events/filter"
)

func TestFiltersInCEL(t *testing.T) {
	for source, want := range map[string]string{
		`{"plan":"pro"}`: `data.plan == "pro"`,
		`{"customer":{"tier":"a"},"total":{"$gte":100,"$lt":500}}`:                `data.customer.tier == "a" && data.total >= 100 && data.total < 500`,
		`{"$or":[{"status":"paid"},{"a.b":{"$in":["x","y"]}}]}`:                   `(data.status == "paid" || data.a.b in ["x","y"])`,
		`{"email":{"$endsWith":"@o'neil.com"},"gone":{"$exist":false},"on":true}`: `data.email.endsWith("@o\u0027neil.com") && !has(data.gone) && data.on == true`,
		`{"a":{"$not":{"b":1}}}`: "",
		`{"a b":1}`:              "",
		`{"a":{"$exist":[]}}`:    "",
		`{"a":{"$in":"text"}}`:   "",
	} {
		var v any
		if err := json.Unmarshal([]byte(source), &v); err != nil {
			t.Fatal(err)
		}
		got := celOf("data", v)
		if got != want {
			t.Errorf("%s: %s, want %s", source, got, want)
		}
		if _, err := filter.Compile(got); got != "" && err != nil {
			t.Errorf("%s: %v", got, err)
		}
	}
	// A name that CEL reserves has no proposal.
	var w Webhook
	w.leaveOutFilter(map[string]any{"in": 1}, celOf("data", map[string]any{"in": 1}))
	if *w.Fields.Filter != closed || len(w.Notes) != 1 || !strings.Contains(w.Notes[0].ToDo, "write the filter") {
		t.Errorf("%+v", w.Notes)
	}
}
