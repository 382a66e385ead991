package response

import (
	"fmt"
	"slices"
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/canonical"
)

// FuzzChain checks that no body can be mistaken for the request.
func FuzzChain(f *testing.F) {
	for _, body := range []string{
		`{}`, `1.50`, `null`, `"\"event\":\"x"`, `[{"body":1}]`, `{"request":{"id":"a","event":"b","data":{}}}`,
	} {
		f.Add([]byte(body))
	}

	f.Fuzz(func(t *testing.T, body []byte) {
		if _, _, err := canonical.Append(nil, body); err != nil || len(body) > canonical.MaxDepth {
			t.Skip("it is not JSON, or may be too deep")
		}

		e := &relay.Event{ID: "e", Type: "first", Data: []byte(`{"body":{"event":"x","data":{}}}`)}
		want := []string{e.Type + string(e.Data)}
		for step := 1; step <= 3; step++ {
			data, err := Data(200, body, e)
			if err != nil {
				t.Fatal(err)
			}
			e = &relay.Event{ID: "e", Type: fmt.Sprint("step.", step), Data: data, Cause: &relay.Cause{Steps: step}}
			want = slices.Insert(want, 0, e.Type+string(data))
		}

		var got []string
		for eventType, data := range Chain(e, e.Data) {
			got = append(got, eventType+string(data))
		}
		if !slices.Equal(got, want) {
			t.Errorf("the chain is %q, want %q", got, want)
		}
	})
}
