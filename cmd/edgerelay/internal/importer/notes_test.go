package importer

import (
	"encoding/json"
	"maps"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay/events/schema"
)

// variation is an ordinary endpoint with one change, and what must become of it.
type variation struct {
	path, old, new string // without old, new is the whole answer
	state          string // on, off, blocked or left_out
	note           string // is in a note or the reason; "": there is none
	fields         string // is in the webhook's JSON
}

// checkVariations imports each variation of an account with one endpoint. No credential in these tests may be in the
// report if it contains "s3cr3t", or in the webhook if it is a placeholder.
func checkVariations(t *testing.T, ordinary map[string]string, read func(*Source) (*Account, error), list []variation) {
	for _, v := range list {
		answers := maps.Clone(ordinary)
		if !strings.Contains(answers[v.path], v.old) {
			t.Fatalf("%s has no %s", v.path, v.old)
		}
		if answers[v.path] = strings.Replace(answers[v.path], v.old, v.new, 1); v.old == "" {
			answers[v.path] = v.new
		}
		a, err := read(serve(t, answers))
		if err != nil {
			t.Fatalf("%s: %v", v.new, err)
		}
		w := NewReport(a, Existing{}, Settings{}).Webhooks[0]
		state, said := "on", w.Reason
		switch f := w.fields; {
		case w.Result == LeftOut:
			state = "left_out"
		case f.IsActive != nil && !*f.IsActive && f.Filter != nil && *f.Filter == "false":
			state = "blocked"
		case f.IsActive != nil && !*f.IsActive:
			state = "off"
		}
		for _, n := range w.Notes {
			said += n.LeftOut + ": " + n.ToDo + "\n"
		}
		fields, _ := json.Marshal(w.fields)
		if state != v.state || !strings.Contains(said, v.note) || (said == "") != (v.note == "") || strings.Contains(said+w.URL, "s3cr3t") ||
			!strings.Contains(string(fields), v.fields) || strings.Contains(string(fields), "REDACTED") || strings.Contains(string(fields), "***") {
			t.Errorf("%+v\nis %s\n%s%s", v, state, said, fields)
		}
	}
}

func TestSvixEndpointsChangeOnlyWithANote(t *testing.T) {
	const apps, list, e = "/api/v1/app?limit=250", "/api/v1/app/app_1/endpoint?limit=250", "/api/v1/app/app_1/endpoint/ep_1/"
	const times, types = `"createdAt":"2026-01-05T10:00:00Z","updatedAt":"2026-01-05T10:00:00Z"`, `"eventTypes":["a.b"]`
	checkVariations(t, map[string]string{
		"/api/v1/event-type?limit=250&with_content=true": `{"data":[{"name":"a.b"},{"name":"a_c"}],"done":true}`,
		apps: `{"data":[{"id":"app_1","uid":null,"name":"Acme","throttleRate":null,"metadata":{"a":"b"},` + times + `}],"done":true}`,
		list: `{"data":[{"id":"ep_1","uid":null,"url":"https://a.io/h","description":"","version":1,"disabled":false,` + types +
			`,"channels":null,"rateLimit":null,"throttleRate":null,"metadata":{},` + times + `}],"done":true}`,
		e + "secret":  `{"key":"` + svixSecret + `"}`,
		e + "headers": `{"headers":{},"sensitive":[]}`,
	}, func(s *Source) (*Account, error) { return ReadSvix(t.Context(), s) }, []variation{
		{state: "on", fields: `"events":["a.b"]`},
		{list, types, `"filterTypes":["a.b"]`, "on", "", `"events":["a.b"]`},
		{list, types, `"eventTypes":null,"filterTypes":null`, "on", "", `"events":["*"]`},
		{list, types, types + `,"later":null,"more":{"a":""}`, "on", "", ""},
		{list, types + ",", "", "blocked", "eventTypes is missing", ""},
		{list, types, `"eventTypes":"a.b"`, "blocked", "eventTypes has an unexpected form", ""},
		{list, types, `"eventTypes":null,"filterTypes":["a.b"]`, "blocked", "differs", ""},
		{list, types, `"eventTypes":null,"filterTypes":[]`, "blocked", "differs", ""},
		{list, "//", "//u:s3cr3t@", "left_out", "user name or password", ""},
		{e + "headers", "{}", `{"X-Key":null}`, "off", "header X-Key", ""},
		{e + "transformation", "", `{"code":"x","enabled":null}`, "blocked", "plugin", ""},
		{list, types, `"eventTypes":[]`, "left_out", "no events", ""},
		{list, types, `"eventTypes":["a-c"]`, "blocked", "event types that become a_c", ""},
		{list, types, types + `,"token":"s3cr3t"`, "blocked", "--ignore token", ""},
		{list, `"disabled"`, `"enabled"`, "blocked", "enabled is an unknown field", ""},
		{list, `"throttleRate":null`, `"throttleRate":65535`, "on", "rate limit of 65535", `"per_second":10000`},
		{list, "/h", "/[hidden]", "off", "part of the URL", ""},
		{apps, `"uid":null`, `"suspended":true`, "blocked", "application.suspended", ""},
		{e + "secret", "whsec_", "whpk1_", "off", "Ed25519", ""},
		{e + "secret", "", "403", "blocked", "secret can't be read (status 403)", ""},
		{e + "headers", "", "404", "blocked", "headers was not found", ""},
		{e + "headers", "[]", `["authorization"]`, "off", "header authorization", ""},
		{e + "headers", "{}", `{"X-Key":"Bearer ****"}`, "off", "header X-Key", ""},
		{e + "headers", "{}", `{"Webhook-Source":"s3cr3t","X-A":"b"}`, "off", "header Webhook-Source", `"headers":{"X-A":"b"}`},
		{e + "headers", "{}", `{"content-type":"application/json"}`, "on", "", `"headers":{}`},
		{e + "transformation", "", `{"code":"x","enabled":false,"variables":null,"updatedAt":"2026-01-05T10:00:00Z"}`, "on", "", ""},
		{e + "transformation", "", `{"code":"x"}`, "blocked", "plugin", ""},
		{e + "oauth-config", "", `{"enabled":false,"config":null}`, "on", "", ""},
		{e + "oauth-config", "", `{"enabled":true,"config":{"clientId":"a"}}`, "off", "OAuth 2", ""},
		{e + "oauth-config", "", "403", "blocked", "--ignore oauth", ""},
		{e + "mtls", "", `{}`, "off", "client certificate", ""},
		{e + "ca", "", `{"cert":"PEM"}`, "off", "--ca FILE", ""},
	})
}

func TestConvoyEndpointsChangeOnlyWithANote(t *testing.T) {
	const p = "/api/v1/projects/p1"
	const list, subs, rows = p + "/endpoints?perPage=100", p + "/subscriptions?perPage=100", p + "/subscriptions/b1/filters"
	const times, on = `"created_at":"2026-01-05T10:00:00Z","updated_at":"2026-01-05T10:00:00Z"`, `"enabled_at":"2026-01-05T10:00:00Z"`
	const last = `"pagination":{"has_next_page":false}}}`
	const none, oauth = `"authentication":null`, `"authentication":{"type":"oauth2","oauth2":{"url":"https://id.io/t","client_id":"a",`
	checkVariations(t, map[string]string{
		p: `{"status":true,"message":"ok","data":{"uid":"p1","type":"outgoing","config":{"add_event_id_trace_headers":false,"disable_endpoint":false,
			"request_id_header":"X-Convoy-Idempotency-Key","signature":{"header":"X-Convoy-Signature","versions":[{"uid":"1","hash":"SHA256","encoding":"hex"}]}}}}`,
		p + "/event-types": `{"data":[{"name":"a.b"},{"name":"a.c"}]}`,
		list: `{"data":{"content":[{"uid":"e1","project_id":"p1","owner_id":"acme","url":"https://a.io/h","name":"Shop","description":"","status":"active",
			"advanced_signatures":true,"secrets":[{"uid":"s","value":"new-s3cr3t","expires_at":null,"deleted_at":null,` + times + `}],` + none + `,
			"content_type":"application/json","http_timeout":10,"rate_limit":0,"rate_limit_duration":0,"events":3,"cb_state":"closed","failure_rate":0.5,
			"period_failure_rate":0.1,"success_count":9,"failure_count":1,"retry_count":1,"deleted_at":null,` + times + `}],` + last,
		subs: `{"data":{"content":[{"uid":"b1","name":"b","type":"api","project_id":"p1","function":null,"delivery_mode":"at_least_once",
			"endpoint_metadata":{"uid":"e1","name":"Shop"},"source_metadata":null,"device_metadata":null,"deleted_at":null,` + times + `,
			"filter_config":{"event_types":["a.b"],"filter":{"is_flattened":true,"headers":{},"body":{}}}}],` + last,
		rows: `{"data":[{"uid":"f","subscription_id":"b1","event_type":"a.b",` + on + `,"headers":{},"body":{},"query":null,"path":null,"raw_body":{}}]}`,
	}, func(s *Source) (*Account, error) { return ReadConvoy(t.Context(), s, "p1") }, []variation{
		{state: "on", fields: `"X-Convoy-Idempotency-Key":"{id}"`},
		{list, none, `"authentication":{"api_key":{"header_name":"","header_value":""}}`, "on", "", ""},
		{list, none, `"authentication":{"type":"basic_auth","basic_auth":{"username":"u","password":"[REDACTED]"}}`, "off", "--basic-auth", ""},
		{list, none, `"authentication":{"type":"api_key","api_key":{"header_name":"X-Key","header_value":"[REDACTED]"}}`, "off", "header X-Key", ""},
		{list, none, `"authentication":{"type":"api_key","api_key":{"header_name":"X-Key"}}`, "off", "header X-Key", ""},
		{list, none, `"authentication":{"api_key":{"header_name":"X-Key","header_value":"s3cr3t"}}`, "off", "without a known type", ""},
		{list, none, `"authentication":{"type":"sigv4"}`, "blocked", `unknown value "sigv4"`, ""},
		{list, none, oauth + `"authentication_type":"shared_secret","client_secret":"b","scope":"c d","audience":"e","expiry_time_unit":"seconds"}}`, "on", "",
			`{"type":"oauth2","token_url":"https://id.io/t","client_id":"a","client_secret":"b","scopes":["c","d"],"parameters":{"audience":"e"},"credentials_in":"body"}`},
		{list, none, oauth + `"client_secret":"[REDACTED]"}}`, "off", "does not return", ""},
		{list, none, oauth + `"authentication_type":"client_assertion","signing_key":{"d":"s3cr3t"}}}`, "off", "client_assertion", ""},
		{list, none, oauth + `"client_secret":"s3cr3t","grant_type":"password"}}`, "off", "grant_type is password", ""},
		{list, none, oauth + `"client_secret":"s3cr3t","field_mapping":{"access_token":"jwt"}}}`, "off", "field_mapping.access_token", ""},
		{list, none, `"mtls_client_cert":{"client_cert":"PEM","client_key":"[REDACTED]"}`, "off", "client certificate", ""},
		{list, none, `"teams_webhook_url":"https://teams.io/s3cr3t"`, "on", "Teams", ""},
		{list, none, `"authentication":{"type":"basic_auth","basic_auth":{"username":"[REDACTED]","password":"p"}}`, "off", "--basic-auth", ""},
		{list, `"active"`, `"paused"`, "on", "drops the events", `"paused":true`},
		{list, "/h", "/{order.id}", "off", "template {order.id}", ""},
		{subs, `"endpoint_metadata":{"uid":"e1","name":"Shop"}`, `"endpoint_id":"e1"`, "on", "", `"events":["a.b"]`},
		{list, `"active"`, `"suspended"`, "blocked", "status has the unknown value", ""},
		{list, `"status":"active",`, "", "blocked", "status is missing", ""},
		{list, "/h", "/{reference}", "off", "template {reference}", ""},
		{list, "application/json", "application/x-www-form-urlencoded", "off", "content type", ""},
		{list, `"http_timeout":10`, `"http_timeout":300`, "on", "timeout of 300", `"timeout_seconds":120`},
		{list, `0,"rate_limit_duration":0`, `60,"rate_limit_duration":60`, "on", "", `{"per_second":1,"burst":60}`},
		{list, `0,"rate_limit_duration":0`, `1,"rate_limit_duration":86400`, "off", "rate limit", `"per_second":0.001`},
		{list, "new-s3cr3t", "[REDACTED]", "off", "signing secret", ""},
		{list, `"secrets":[`, `"secrets":[{"value":"old-s3cr3t","expires_at":"2999-01-01T00:00:00Z"},`, "off", "previous signing secret", "new-s3cr3t"},
		{list, `"secrets":[`, `"secrets":[{"value":"old-s3cr3t","expires_at":"2001-01-01T00:00:00Z"},`, "on", "", "new-s3cr3t"},
		{subs, "at_least_once", "at_most_once", "on", "", `"give_up":"status`},
		{subs, `"function":null`, `"rate_limit_config":{"count":5,"duration":1}`, "on", "rate limit of the subscription", ""},
		{subs, `"function":null`, `"transform":"x"`, "blocked", "subscription.transform", ""},
		{subs, `"body":{}`, `"body":{"a":1}`, "blocked", "data.a == 1", ""},
		{rows, "}]", `},{"event_type":"a.c",` + on + `}]`, "on", "", `"events":["a.b","a.c"]`},
		{rows, "}]", `},{"event_type":"a.c","enabled_at":null,"body":{"a":1}}]`, "on", "", `"events":["a.b"]`},
		{rows, "}]", `},{"event_type":"a.c"}]`, "blocked", "enabled_at is missing", ""},
		{rows, "}]", `},{"event_type":"*",` + on + `,"body":{"a":1}}]`, "blocked", "write the filter in CEL", ""},
		{rows, on, `"enabled_at":null},{"event_type":"*",` + on, "blocked", "switched off beside *", ""},
		{rows, on, `"enabled_at":null`, "left_out", "no events", ""},
		{rows, `"event_type":"a.b",`, "", "blocked", "event_type is missing", ""},
		{rows, "a.b", "a.*", "blocked", "not a pattern", ""},
		{rows, "", `{"data":[]}`, "blocked", "filters is empty", ""},
		{rows, "", "404", "on", "", `"events":["a.b"]`},
		{rows, "", "403", "blocked", "filters can't be read", ""},
		{p, "", "403", "blocked", "--ignore project", ""},
		{p, "outgoing", "incoming", "blocked", "incoming", ""},
		{p, "SHA256", "SHA3", "blocked", "SHA3", "hmac-sha256"},
		{p, `"X-Convoy-Idempotency-Key"`, `"X-Request-ID"`, "on", "", `"X-Request-ID":"{id}"`},
		{p, `trace_headers":false`, `trace_headers":true`, "on", "", `"X-Convoy-Event-ID":"{id}"`},
	})
}

func TestOutpostDestinationsChangeOnlyWithANote(t *testing.T) {
	const list, topics, secret = "/api/v1/tenants/acme/destinations", `"topics":["*"]`, `"secret":"new-s3cr3t"`
	checkVariations(t, map[string]string{
		"/api/v1/topics": `["order.created","order.item.sent","user.created","User.gone","webhook.added"]`,
		list: `[{"id":"des_1","tenant_id":"acme","type":"webhook",` + topics + `,"config":{"url":"https://a.io/h"},"credentials":{` + secret + `},
			"created_at":"2026-01-05T10:00:00Z","updated_at":"2026-01-05T10:00:00Z","disabled_at":null,"target":"https://a.io/h"}]`,
	}, func(s *Source) (*Account, error) { return ReadOutpost(t.Context(), s, []string{"acme"}) }, []variation{
		{state: "on", fields: `"events":["*"]`},
		{list, `"*"`, `"order.*"`, "on", "", `"events":["order.*"]`},
		{list, `"*"`, `"*.created"`, "on", "pattern *.created", `"events":["order.created","user.created"]`},
		{list, `"*"`, `"order.*.sent"`, "on", "pattern", `"events":["order.item.sent"]`},
		{list, `"*"`, `"user.*"`, "on", "pattern", `"events":["user.created"]`},
		{list, `"*"`, `"webhook.*"`, "on", "pattern", `"events":["webhook_added"]`},
		{list, `"*"`, `"*.paid","user.created"`, "off", "matches none", `"events":["user.created"]`},
		{list, `"*"`, `"*.paid"`, "left_out", "no events", ""},
		{list, `["*"]`, `"order.created,user.created"`, "on", "", `"events":["order.created","user.created"]`},
		{list, topics + ",", "", "blocked", "topics is missing", ""},
		{list, `/h"}`, `/h","method":"PUT"}`, "blocked", "config.method", ""},
		{list, `/h"}`, `/h","custom_headers":"{\"x-key\":\"abcd******\"}"}`, "off", "header x-key", ""},
		{list, `/h"}`, `/h","custom_headers":"****"}`, "off", "custom_headers", ""},
		{list, "new-s3cr3t", "whse******", "off", "signing secret", ""},
		{list, secret, secret + `,"previous_secret":"old-s3cr3t","previous_secret_invalid_at":"2999-01-01T00:00:00Z"`, "off", "previous", "new-s3cr3t"},
		{list, secret, secret + `,"previous_secret":"old-s3cr3t","previous_secret_invalid_at":"2001-01-01T00:00:00Z"`, "on", "", ""},
	})
}

func TestPlaceholdersAreToldFromValues(t *testing.T) {
	for want, values := range map[bool][]string{
		true:  {"[REDACTED]", "REDACTED_KEY", "Bearer (hidden)", "HIDDEN", "[SECRET]", "<not shown>", "**", "ab●●●●", "sk_xxxxxxxx", "ab…yz", "ab...yz"},
		false: {"*", "*/*", "[1,2]", "Pa55*x", "xxxxaGk", "hidden-door-7", "https://a.io/h?filter[hidden]=1", "https://a.io/redacted"},
	} {
		for _, value := range values {
			if withheld(value) != want {
				t.Errorf("withheld(%q) is not %v", value, want)
			}
		}
	}
}

func TestTheCommandThatSwitchesOnKeepsFiltersAndDisabledEndpoints(t *testing.T) {
	var filtered, disabled Webhook
	filtered.leaveOutFilter(nil, "")
	filtered.block(doPlugin, "function")
	disabled.Fields.IsActive = new(false)
	disabled.block(doPlugin, "function")
	if a, b := filtered.switchOnCommand(), disabled.switchOnCommand(); !strings.HasSuffix(a, "WEBHOOK --active") || !strings.HasSuffix(b, "--clear filter") {
		t.Errorf("%s\n%s", a, b)
	}
}

func TestNullableFieldsAcceptNull(t *testing.T) {
	r := NewReport(&Account{Types: []Type{{Name: "a", Schema: []byte(`{"definitions":{"n":{"type":"number"}},"properties":{
		"default":{"type":"string","enum":["x"],"nullable":true},"ref":{"$ref":"#/definitions/n","nullable":true},
		"list":{"items":{"type":"string","nullable":true}},"strict":{"type":"string","nullable":false}}}`)}}}, Existing{}, Settings{Schemas: true})
	s, err := schema.Compile(r.Types[0].fields.Schema)
	if err != nil {
		t.Fatal(err)
	}
	for data, valid := range map[string]bool{
		`{"default":null,"ref":null,"list":[null,"a"]}`: true, `{"default":"y"}`: false, `{"ref":"a"}`: false, `{"strict":null}`: false,
	} {
		if fault := s.Check([]byte(data)); (fault == nil) != valid {
			t.Errorf("%s: %v", data, fault)
		}
	}
}

// Any JSON gives a report in which an endpoint with gaps is not active.
func FuzzConvoyEndpoint(f *testing.F) {
	f.Add(`{"url":"https://a.io","status":7,"secrets":[null,{"expires_at":1}],"authentication":[],"http_timeout":"x"}`, `{"filter_config":{"event_types":["a",1]}}`)
	f.Fuzz(func(t *testing.T, endpoint, subscription string) {
		var e checked[convoyEndpoint]
		var b checked[convoySubscription]
		if json.Unmarshal([]byte(endpoint), &e) != nil || json.Unmarshal([]byte(subscription), &b) != nil {
			return
		}
		w := NewReport(&Account{Webhooks: []*Webhook{e.value.webhook([]checked[convoySubscription]{b})}}, Existing{}, Settings{}).Webhooks[0]
		if len(b.gaps) > 0 && w.Result == New && !w.SwitchedOff {
			t.Errorf("%+v is active in spite of %v", w, b.gaps)
		}
	})
}
