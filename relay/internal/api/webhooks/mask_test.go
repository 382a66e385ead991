package webhooks

import (
	"encoding/json"
	"maps"
	"reflect"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/decode"
	"github.com/omnisales/edgerelay/relay/internal/api/dryrun"
	"github.com/omnisales/edgerelay/relay/internal/api/secrets"
	"github.com/omnisales/edgerelay/relay/internal/api/webtest"
)

// shownTo returns the JSON of a webhook as a key with the given role sees it.
func shownTo(t testing.TB, r Handler, role relay.Role, w *relay.Webhook) string {
	t.Helper()
	r.Principal.Role = role
	item, err := r.NewJSON(w)
	if err != nil {
		t.Fatal(err)
	}
	text, err := json.Marshal(item)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

const secretive = `{"name":"n","url":"https://a.example/hook/s3cret-0123456789ab?token=s3cret&x=1","events":["*"],"headers":{"Authorization":"Bearer s3cret","X-Tenant":"t1-s3cret"},
	"plugins":[{"name":"redact@1","config":{"key":"s3cret-a"}},{"name":"redact@2","config":{"key":"s3cret-b"},"on_error":"drop"},{"name":"redact"}]}`

func secretiveWebhook(t *testing.T) (Handler, *relay.Webhook) {
	t.Helper()
	r, w := newHandler(t), webtest.NewWebhook()
	if err := (&Input{Handler: r, Webhook: w, IsNew: true}).Apply([]byte(secretive)); err != nil {
		t.Fatal(err)
	}
	return r, w
}

// Keys that may not change a webhook see none of its secrets.
func TestOnlyEditorsSeeSecrets(t *testing.T) {
	r, w := secretiveWebhook(t)
	for role, secrets := range map[relay.Role]int{relay.RoleAdmin: 6, relay.RoleManage: 6, relay.RoleRead: 0, relay.RoleSupport: 0} {
		if text := shownTo(t, r, role, w); strings.Count(text, "s3cret") != secrets {
			t.Errorf("%s reads %s", role, text)
		}
	}
	f := webhookFilter{Handler: r, text: "token=s"}
	if r.Principal.Role = relay.RoleRead; f.passes(w) {
		t.Error("a search finds what is masked")
	}
	if r.Principal.Role = relay.RoleManage; !f.passes(w) {
		t.Error("a search does not find what is shown")
	}
}

// A masked value that is sent back keeps the stored value, even if other settings change.
func TestMaskedValuesKeepTheStoredOnes(t *testing.T) {
	const a, b = `{"key":"s3cret-a"}`, `{"key":"s3cret-b"}`
	const masked = `{"***":"***"}`
	for _, c := range []struct{ name, body, url, headers, configs string }{
		{"headers reordered", `{"headers":{"X-Tenant":"***","Authorization":"***"}}`, "", `{"Authorization":"Bearer s3cret","X-Tenant":"t1-s3cret"}`, ""},
		{"header in another case", `{"headers":{"authorization":"***"}}`, "", `{"authorization":"Bearer s3cret"}`, ""},
		{"header added", `{"headers":{"X-New":"1","X-Tenant":"***"}}`, "", `{"X-New":"1","X-Tenant":"t1-s3cret"}`, ""},
		{"header replaced", `{"headers":{"Authorization":"new","X-Tenant":"***"}}`, "", `{"Authorization":"new","X-Tenant":"t1-s3cret"}`, ""},
		{"mask within a value is text", `{"headers":{"X-Tenant":"a***"}}`, "", `{"X-Tenant":"a***"}`, ""},
		{"url with another path", `{"url":"https://a.example/h?***"}`, "https://a.example/h?token=s3cret&x=1", "", ""},
		{"url encoded again", `{"url":"https://a.example/hook?%2A%2A%2A="}`, "https://a.example/hook?token=s3cret&x=1", "", ""},
		{"url with another query", `{"url":"https://a.example/hook/***?x=2"}`, "https://a.example/hook/s3cret-0123456789ab?x=2", "", ""},
		{"url with another start of the path", `{"url":"https://a.example/v2/***?***"}`, "https://a.example/v2/s3cret-0123456789ab?token=s3cret&x=1", "", ""},
		{"url without its query", `{"url":"https://a.example/hook"}`, "https://a.example/hook", "", ""},
		{"plugins reordered", `{"plugins":[{"name":"redact"},{"name":"redact@2","config":` + masked + `,"on_error":"drop"},{"name":"redact@1","config":` + masked + `}]}`, "", "", "null " + b + " " + a},
		{"plugin removed", `{"plugins":[{"name":"redact@2","config":` + masked + `}]}`, "", "", b},
		{"two stored configs fit", `{"plugins":[{"name":"redact@1","config":{"key":"new"}},{"name":"redact","config":` + masked + `,"on_error":"drop"}]}`, "", "", ""},
		{"plugin of another version", `{"plugins":[{"name":"redact@1","config":` + masked + `},{"name":"redact","config":` + masked + `,"on_error":"drop"}]}`, "", "", a + " " + b},
		{"one config sent in full", `{"plugins":[{"name":"redact","config":` + masked + `},{"name":"redact@1","config":` + a + `}]}`, "", "", b + " " + a},
		{"text like the mask", `{"plugins":[{"name":"redact@1","config":{"with":"***"}}]}`, "", "", `{"with":"***"}`},
	} {
		t.Run(c.name, func(t *testing.T) {
			r, w := secretiveWebhook(t)
			before := *w
			err := (&Input{Handler: r, Webhook: w}).Apply([]byte(c.body))
			if c.url+c.headers+c.configs == "" {
				if e, ok := relay.AsError(err); !ok || e.Field != "plugins[1].config" || !strings.Contains(e.Message, "several") {
					t.Fatalf("guessed: %v", err)
				}
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			var got struct {
				URL     string
				Headers json.RawMessage
				Plugins []struct{ Config json.RawMessage }
			}
			if err := json.Unmarshal([]byte(shownTo(t, r, relay.RoleManage, w)), &got); err != nil {
				t.Fatal(err)
			}
			var configs []string
			for _, p := range got.Plugins {
				configs = append(configs, string(p.Config))
			}
			if c.url != "" && got.URL != c.url || c.headers != "" && string(got.Headers) != c.headers || c.configs != "" && strings.Join(configs, " ") != c.configs {
				t.Errorf("stored %s %s %s", got.URL, got.Headers, configs)
			}
			if c.url == "" && got.URL != before.URL || c.headers == "" && !maps.EqualFunc(w.Headers, before.Headers, func(a, b relay.Sealed) bool { return reflect.DeepEqual(a, b) }) || c.configs == "" && !reflect.DeepEqual(w.Plugins, before.Plugins) {
				t.Errorf("changed what was not sent: %s %s %s", got.URL, got.Headers, configs)
			}
		})
	}
}

// A mask without a stored value is an error that names the field.
func TestMaskWithoutStoredValueIsRejected(t *testing.T) {
	for body, field := range map[string]string{
		`{"headers":{"X-New":"***"}}`:                                    "headers.X-New",
		`{"url":"https://a.example/?***&x=1"}`:                           "url",
		`{"url":"https://a.example/***/x"}`:                              "url",
		`{"plugins":[{"name":"redact@1","config":{"***":"***","a":1}}]}`: "plugins[0].config",
		`{"plugins":[{"name":"redact","config":{"***":"***"}},{"name":"redact","config":{"***":"***"}},{"name":"redact","config":{"***":"***"}}]}`: "plugins[0].config",
	} {
		r, w := secretiveWebhook(t)
		if e, ok := relay.AsError((&Input{Handler: r, Webhook: w}).Apply([]byte(body))); !ok || e.Field != field {
			t.Errorf("%s: %v, want it of %s", body, e, field)
		}
	}
	for more, field := range map[string]string{`"headers":{"A":"***"}`: "headers.A", `"url":"https://a.example/?***"`: "url", `"url":"https://a.example/***"`: "url", `"plugins":[{"name":"redact","config":{"***":"***"}}]`: "plugins[0].config"} {
		e, ok := relay.AsError((&Input{Handler: newHandler(t), Webhook: webtest.NewWebhook(), IsNew: true}).Apply([]byte(`{"name":"n","events":["*"],` + more + `}`)))
		if !ok || e.Field != field {
			t.Errorf("created with %s: %v", more, e)
		}
	}
	if decode.Fields([]byte(`{"config":{"***":"***"}}`), new(dryrun.Input).Field) == nil {
		t.Error("a dry run took a masked config")
	}
}

func TestOnlyDetailsOfOlderReleasesAreMaskedWhenTheyAreRead(t *testing.T) {
	r, w := secretiveWebhook(t)
	w.URL = "https://a.example/?key=open-sesame"
	for masked, want := range map[bool]string{false: secrets.Mask, true: "open-sesame"} {
		v := &relay.AttemptDetails{Masked: masked, ResponseBody: []byte("open-sesame"),
			Plugins: []relay.PluginStep{{Reason: "open-sesame"}}}
		if secrets.MaskStored(r.Node.Keyring, w, v); string(v.ResponseBody) != want || v.Plugins[0].Reason != want {
			t.Errorf("%s and %s, want %s", v.ResponseBody, v.Plugins[0].Reason, want)
		}
	}
}
