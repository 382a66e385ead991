package webhooks

import (
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/webtest"
	"github.com/omnisales/edgerelay/relay/internal/attention"
	"github.com/omnisales/edgerelay/relay/webhooks/retry"
)

// newHandler returns the handler of a request to a healthy node with two versions of the plugin redact.
func newHandler(t testing.TB) Handler {
	r := webtest.NewRequest(t)
	for i, decision := range []string{relay.DecisionOutput, relay.DecisionError} {
		trial := relay.Trial{Event: "order.created", Decision: decision, Reason: "wasm trap"}
		r.Node.Registry.PutPlugin(&relay.Plugin{Tenant: 1, Name: "redact", Version: i + 1, Trial: trial})
	}

	s := &Service{Mail: true, Resolver: hosts{}, DefaultRetry: retry.Guide}
	s.Judge = &attention.Judge{
		Partitions: webtest.Healthy{},
		Receivers:  webtest.Healthy{},
		Cluster:    webtest.Healthy{},
		Registry:   r.Node.Registry,
		KeyStore:   r.Node.KeyStore,
		Now:        r.Node.Now,
	}
	return s.For(r)
}

// Any input is either rejected with a reason or results in a webhook whose JSON, masked or not, can be sent back
// without a change.
func FuzzWebhookBody(f *testing.F) {
	for _, s := range []string{
		`{"name":"n","url":"https://a.example/h?x=1","events":["order.*","*"],"description":"d","is_active":false,"paused":true,"channels":["eu"]}`,
		`{"name":"n","url":"http://10.0.0.1:8080/","events":["order.created"],"headers":{"X-A":"b"},"ip_whitelist":["192.168.1.100","203.0.113.0/24","::/0"]}`,
		`{"name":"n","url":"https://[2001:db8::1]/","events":["*"],"signing":["v1","v1a"],"retry":{"initial_delay_ms":5,"max_delay_ms":5,"multiplier":1.5,"jitter":0.1},"timeout_seconds":1,"max_retries":50,"max_in_flight":1}`,
		`{"name":"n","url":"https://a.example/","events":["*"],"retry":{"jitter":0.5,"preset":"1d"},"max_retries":7}`,
		`{"name":"n","url":"https://a.example/","events":["*"],"plugins":[{"name":"redact","config":{"b":1.0,"1":[]}},{"name":"redact@1","config":null,"on_error":"drop"}]}`,
		`{"name":"n","url":"https://a.example/","events":["*"],"secret":"whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw","filter":null,"plugins":[],"ordered":false,"rate_limit":null}`,
		`{"name":"n","url":"https://a.example/","events":["*"],"format":"slack"}`,
		`{"name":"n","url":"https://a.example/","events":["*"],"auth":` + basicAuth + `}`,
		`{"name":"n","url":"https://a.example/","events":["*"],"auth":` + oauth2Auth + `}`,
		`{"name":"n","url":"mailto:ops@example.com","events":["*"]}`,
		`{"name":"n","url":"mailto:a@example.com,b@example.com?subject=a%20b","events":["*"]}`,
	} {
		f.Add([]byte(s))
	}
	f.Fuzz(func(t *testing.T, body []byte) {
		r := newHandler(t)
		w := webtest.NewWebhook()
		in := Input{Handler: r, Webhook: w, IsNew: true}
		if err := in.Apply(body); err != nil {
			if e, ok := relay.AsError(err); !ok || e.Message == "" {
				t.Fatalf("refused with %v", err)
			}
			return
		}
		full := shownTo(t, r, relay.RoleManage, w)
		for _, role := range []relay.Role{relay.RoleManage, relay.RoleRead} {
			shown := shownTo(t, r, role, w)
			again := *w
			if err := (&Input{Handler: r, Webhook: &again}).Apply([]byte(shown)); err != nil {
				t.Fatalf("%s cannot be sent back: %v", shown, err)
			}
			if got := shownTo(t, r, relay.RoleManage, &again); got != full {
				t.Fatalf("%s sent back became %s, was %s", shown, got, full)
			}
		}
	})
}

// A webhook with an e-mail address sends text. When it gets another URL, it sends events again.
func TestMailsAreText(t *testing.T) {
	r, w := newHandler(t), webtest.NewWebhook()
	for _, c := range []struct{ body, format, err string }{
		{`{"name":"n","url":"mailto:ops@example.com","events":["*"]}`, "text", ""},
		{`{"format":"json"}`, "text", "invalid: format must be text"},
		{`{"url":"mailto:Ops <ops@example.com>"}`, "text", "invalid: url must have addresses without names"},
		{`{"url":"https://a.example/"}`, "", ""},
	} {
		changed := *w
		err := (&Input{Handler: r, Webhook: &changed}).Apply([]byte(c.body))
		if (err == nil) != (c.err == "") || err != nil && !strings.HasPrefix(err.Error(), c.err) {
			t.Errorf("%s: %v", c.body, err)
		}
		if err == nil {
			*w = changed
		}
		if w.Format != c.format {
			t.Errorf("%s: the format is %q", c.body, w.Format)
		}
	}
	r.Principal.Customer = "acme"
	if err := (&Input{Handler: r, Webhook: w}).Apply([]byte(`{"url":"mailto:anybody@example.com"}`)); err == nil || !strings.Contains(err.Error(), "must start with http") {
		t.Errorf("by a customer: %v", err)
	}
	r.Principal.Customer, r.Mail = "", false
	if err := (&Input{Handler: r, Webhook: w}).Apply([]byte(`{"url":"mailto:ops@example.com"}`)); err == nil || !strings.Contains(err.Error(), "--smtp-url") {
		t.Errorf("without a mail server: %v", err)
	}
}

// A client may send back the stored URL, even one from an earlier release. A customer can't change it.
func TestStoredMailAddressMayStay(t *testing.T) {
	r := newHandler(t)
	r.Principal.Customer = "acme"
	for _, c := range []struct {
		stored, given string
		ok            bool
	}{
		{"a#b@x.example", "a#b@x.example", true},
		{"a?b@x.example", "a?***", true},
		{"a@x.example?cc=b@x.example", "a@x.example?***", true},
		{"a@x.example?cc=b@x.example", "c@x.example?***", false},
		{"a@x.example", "a@x.example?bcc=c@x.example", false},
	} {
		w := webtest.NewWebhook()
		w.Name, w.Events, w.URL = "n", []string{"*"}, "mailto:"+c.stored
		err := (&Input{Handler: r, Webhook: w}).Apply([]byte(`{"url":"mailto:` + c.given + `"}`))
		if (err == nil) != c.ok || w.URL != "mailto:"+c.stored {
			t.Errorf("%+v: %s, %v", c, w.URL, err)
		}
	}
}

type sick struct{ webtest.Healthy }

func (sick) OfWebhook(uint32) relay.DeliveryHealth {
	return relay.DeliveryHealth{Status: "failing", Reason: "20 attempts in a row have failed"}
}

// The status of an active webhook is failing while its receiver fails. A webhook that is not active keeps its own
// status.
func TestFailingStatusNeedsAnActiveWebhook(t *testing.T) {
	r := newHandler(t)
	r.Judge.Receivers = sick{}
	for want, change := range map[string]func(w *relay.Webhook){
		"failing": func(*relay.Webhook) {}, "paused": func(w *relay.Webhook) { w.Paused = true }, "disabled": func(w *relay.Webhook) { w.Active = false },
	} {
		w := webtest.NewWebhook()
		change(w)
		s, err := r.NewJSON(w)
		if err != nil || s.Status != want || *s.StatusReason == "" || (want == "failing") != strings.HasPrefix(*s.StatusReason, "20 attempts") {
			t.Errorf("%s: %+v, %v", want, s, err)
		}
	}
}

// Each probable mistake causes one warning, and nothing else does.
func TestEachProbableMistakeCausesOneWarning(t *testing.T) {
	r := newHandler(t)
	webhook := func(url, events, more string) string {
		return `{"name":"n","url":"` + url + `","events":[` + events + `]` + more + `}`
	}
	for _, c := range []struct{ body, want string }{
		{webhook("https://a.example/", `"*"`, ""), ""},
		{webhook("http://a.example/", `"*"`, ""), "insecure_url url"},
		{webhook("http://10.0.0.1/", `"*"`, ""), "destination_refused url"},
		{webhook("http://localhost/", `"*"`, ""), "destination_refused url"},
		{webhook("https://8.8.8.8/", `"*"`, `,"ip_whitelist":["8.8.8.0/24"]`), ""},
		{webhook("https://8.8.8.8/", `"*"`, `,"ip_whitelist":["9.9.9.9"]`), "destination_refused ip_whitelist"},
		{webhook("https://a.example/", `"*"`, `,"ip_whitelist":["192.168.1.100","8.8.8.8"]`), "ip_unreachable ip_whitelist"},
		{webhook("https://hooks.slack.com/services/a", `"*"`, ""), "format_refused format"},
		{webhook("https://hooks.slack.com/services/a", `"*"`, `,"format":"slack"`), ""},
		{webhook("https://a.example/", `"*"`, `,"rate_limit":{"per_second":1000,"burst":1}`), "rate_unreachable rate_limit.burst"},
		{webhook("https://a.example/", `"*"`, `,"max_retries":50,"retry":{"initial_delay_ms":86400000,"max_delay_ms":86400000}`), "retry_exceeds_retention retry"},
		{webhook("https://a.example/", `"*"`, `,"max_retries":8,"retry":{"initial_delay_ms":86400000,"max_delay_ms":86400000,"jitter":1}`), ""},
		{webhook("https://a.example/", `"webhook.*","delivery.dead"`, ""), ""},
		{webhook("https://a.example/", `"*","webhook.failing"`, ""), "notices_with_events events"},
		{webhook("https://a.example/", `"*"`, `,"plugins":[{"name":"redact@1"},{"name":"redact@2","config":{}}]`), ""},
		{webhook("https://a.example/", `"*"`, `,"plugins":[{"name":"redact@1"},{"name":"redact"}]`), "plugin_unpinned plugins[1].name" + "plugin_trial_failed plugins[1].name"},
	} {
		in := Input{Handler: r, Webhook: webtest.NewWebhook(), IsNew: true}
		if err := in.Apply([]byte(c.body)); err != nil {
			t.Errorf("%s: %v", c.body, err)
			continue
		}
		got := ""
		for _, w := range in.Warnings {
			got += w.Code + " " + w.Field
		}
		if got != c.want {
			t.Errorf("%s warns %q, want %q", c.body, got, c.want)
		}
		again := Input{Handler: r, Webhook: in.Webhook}
		if err := again.Apply([]byte(`{"description":"d"}`)); err != nil || len(again.Warnings) > 0 {
			t.Errorf("a change of the description warns %+v, %v", again.Warnings, err)
		}
	}
}

// An error in a plugin chain has the path of the entry. The quarantine of a plugin is shown.
func TestPluginChainErrorsAndQuarantine(t *testing.T) {
	r := newHandler(t)
	for chain, field := range map[string]string{
		`{}`: "plugins", `"redact"`: "plugins", `[1]`: "plugins[0]", `[{"name":"redact@1"},{}]`: "plugins[1].name", `[{"name":"redact@0"}]`: "plugins[0].name", `[{"name":"redact@3"}]`: "plugins[0].name",
		`[{"name":"Redact"}]`: "plugins[0].name", `[{"name":1}]`: "plugins[0].name", `[{"name":"redact","more":1}]`: "plugins[0].more", `[{"name":"redact","on_error":"stop"}]`: "plugins[0].on_error",
		`[{"name":"redact","config":[]}]`: "plugins[0].config", `[{"name":"redact","config":{"a":{"b":1,"b":2}}}]`: "plugins[0].config.a.b",
		`[{"name":"redact","config":{"a":"` + strings.Repeat("x", relay.MaxPluginConfig) + `"}}]`: "plugins[0].config",
		`[` + strings.Repeat(`{"name":"redact"},`, relay.MaxChain) + `{"name":"redact"}]`:         "plugins",
	} {
		err := (&Input{Handler: r, Webhook: webtest.NewWebhook()}).Apply([]byte(`{"name":"n","url":"https://a.example/","events":["*"],"plugins":` + chain + `}`))
		if e, ok := relay.AsError(err); !ok || e.Field != field {
			t.Errorf("%.80s: %v, want it of %s", chain, err, field)
		}
	}
	w := webtest.NewWebhook()
	w.Quarantined = []relay.Quarantine{{Name: "redact", Version: 2, Reason: "wasm trap", At: 1_700_000_000}}
	s, err := r.NewJSON(w)
	if err != nil || len(s.Quarantined) != 1 || s.Quarantined[0] != (quarantineJSON{"redact@2", "wasm trap", "2023-11-14T22:13:20Z"}) || s.Status == "active" {
		t.Errorf("%+v, %v", s, err)
	}
}
