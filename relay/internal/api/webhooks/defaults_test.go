package webhooks

import (
	"fmt"
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/webtest"
	"github.com/omnisales/edgerelay/relay/webhooks/retry"
)

// limitsAfter creates a webhook and changes it. It returns its rate limit, max_in_flight and attempts.
func limitsAfter(t *testing.T, r Handler, create string, changes ...string) string {
	t.Helper()
	w := webtest.NewWebhook()
	for i, fields := range append([]string{`"name":"n","events":["*"],` + create}, changes...) {
		if err := (&Input{Handler: r, Webhook: w, IsNew: i == 0}).Apply([]byte("{" + fields + "}")); err != nil {
			t.Fatalf("%s: %v", fields, err)
		}
	}
	return fmt.Sprint(w.RateLimit, " ", w.MaxInFlight, w.MaxRetries)
}

const (
	toHTTP  = `"url":"https://a.example/"`
	toSlack = toHTTP + `,"format":"slack"`
	toMail  = `"url":"mailto:ops@example.com"`
)

func TestMessagesGetTheDefaultsOfTheirService(t *testing.T) {
	for _, c := range [][]string{ // the result, the new webhook, its changes
		{"<nil> 64 3", toHTTP},
		{"<nil> 64 3", toHTTP + `,"format":"text"`},
		{"&{0.5 10} 3 13", toMail},
		{"&{1 1} 1 8", toSlack},
		{"&{1 1} 1 8", `"url":"https://hooks.slack.com/services/a"`},
		{"&{1 1} 1 8", toHTTP + `,"format":"teams"`},
		{"&{0.5 10} 3 13", `"retry":{"preset":"default"},` + toMail},
		{"<nil> 64 3", toMail + `,"rate_limit":null,"max_in_flight":64,"retry":{"preset":"guide"}`},
		{"&{1 1} 1 2", toSlack + `,"max_retries":2`},

		{"&{1 1} 1 8", toHTTP, toSlack},
		{"&{0.5 10} 3 13", toSlack, toMail},
		{"&{5 1} 9 4", toHTTP + `,"rate_limit":{"per_second":5},"max_in_flight":9,"max_retries":4`, toMail},
		{"<nil> 3 13", toHTTP, toMail + `,"rate_limit":null`},
		{"&{1 1} 1 8", toSlack, `"format":"json"`},
		{"<nil> 64 3", toSlack + `,"rate_limit":null,"max_in_flight":64,"max_retries":3`, `"name":"m",` + toSlack},
	} {
		if got := limitsAfter(t, newHandler(t), c[1], c[2:]...); got != c[0] {
			t.Errorf("%s: got %s, want %s", c[1:], got, c[0])
		}
	}
}

func TestOperatorsAndTenantsComeBeforeAService(t *testing.T) {
	r := newHandler(t)
	r.DefaultRetry, _ = retry.FindPreset("1d")
	if got := limitsAfter(t, r, toMail); got != "&{0.5 10} 3 10" {
		t.Errorf("with --default-retry: %s", got)
	}
	settings := &relay.Settings{MaxRetries: relay.DefaultMaxRetries, Retry: &relay.DefaultRetry}
	settings.Customers.RateLimit = &relay.RateLimit{PerSecond: 0.2, Burst: 5}
	r.Tenant = 1
	r.Node.KeyStore.PutTenant(relay.Tenant{Ordinal: 1, Name: "shop", Settings: settings})
	r.Principal.Customer = "acme"
	for _, got := range []string{limitsAfter(t, r, toSlack), limitsAfter(t, r, toHTTP, toSlack)} {
		if got != "&{0.2 1} 1 3" {
			t.Errorf("for a customer: %s", got)
		}
	}
}
