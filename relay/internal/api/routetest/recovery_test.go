package routetest_test

import (
	"encoding/json"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// A store's default schedule applies to webhooks that are created without one, until it is removed.
func TestDefaultRetryOfStore(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		attempts := func(fields string) int {
			t.Helper()
			var w struct {
				MaxRetries int `json:"max_retries"`
			}
			body := `{"name":"a","url":"http://127.0.0.1:1","events":["*"]` + fields + `}`
			n.Must(t, 201, "POST", "/api/webhooks", body).Into(t, &w)
			return w.MaxRetries
		}
		for _, step := range []struct {
			settings string
			want     int
		}{
			{`{"retry":{"preset":"1h"}}`, 8},
			{`{"max_retries":4}`, 4}, // the delays stay
			{`{"max_retries":6,"retry":{"preset":"1d"}}`, 6},
			{`{"customers":{"max_webhooks":9}}`, 6},
			{`{"retry":{"preset":"default"}}`, 3},
		} {
			changed := n.Must(t, 200, "PATCH", "/api/settings", step.settings)
			n.Must(t, 200, "PUT", "/api/settings", string(changed.Body.Data))
			if got := attempts(""); got != step.want {
				t.Errorf("after %s a new webhook has %d attempts, want %d", step.settings, got, step.want)
			}
			if got := attempts(`,"retry":{"preset":"default"}`); got != step.want {
				t.Errorf("after %s the preset default has %d attempts, want %d", step.settings, got, step.want)
			}
			if got := attempts(`,"max_retries":5`); got != 5 {
				t.Errorf("after %s a webhook with 5 attempts has %d", step.settings, got)
			}
		}
		var s struct{ Retry json.RawMessage }
		n.Must(t, 200, "GET", "/api/settings", "").Into(t, &s)
		if string(s.Retry) != "null" {
			t.Errorf("the removed schedule is %s", s.Retry)
		}
		n.Must(t, 400, "PATCH", "/api/settings", `{"retry":{"preset":"forever"}}`)
		n.Must(t, 400, "PATCH", "/api/settings", `{"retry":{"initial_delay_ms":5000,"max_delay_ms":1}}`)
	})
}
