package importer

import (
	"encoding/json"
	"strings"
	"testing"
)

const svixSecret = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw"

// svixAccount has two applications on two pages, and three endpoints.
var svixAccount = map[string]string{
	"/api/v1/event-type?limit=250&with_content=true": `{"data":[
		{"name":"invoice.paid","description":"An invoice was paid","archived":false,"schemas":{
			"1":{"type":"object"},"10":{"type":"object","required":["id"],"properties":{"id":{"type":"string"}},"examples":[{"id":7},{"id":"in_7"}]},"2":{"type":"object"}}},
		{"name":"User-Created","description":"","archived":false},
		{"name":"gone","archived":true}],"iterator":"gone","prevIterator":null,"done":true}`,
	"/api/v1/app?limit=250":                              `{"data":[{"id":"app_1","uid":"acme","name":"Acme","rateLimit":5}],"iterator":"app_1","done":false}`,
	"/api/v1/app?iterator=app_1&limit=250":               `{"data":[{"id":"app_2","uid":null,"name":"Bolt"}],"iterator":"app_2","done":true}`,
	"/api/v1/app/app_1/endpoint?limit=250":               `{"data":[{"id":"ep_1","url":"https://acme.com/hooks","description":"Billing","version":1,"disabled":false,"filterTypes":["invoice.paid","User-Created"],"channels":["eu"],"throttleRate":50,"uid":"billing","metadata":{"team":"a"}}],"iterator":"ep_1","done":false}`,
	"/api/v1/app/app_1/endpoint?iterator=ep_1&limit=250": `{"data":[{"id":"ep_2","url":"https://acme.com/hooks","description":"","disabled":true,"filterTypes":null,"channels":null,"rateLimit":null,"metadata":{}}],"iterator":"ep_2","done":true}`,
	"/api/v1/app/app_2/endpoint?limit=250":               `{"data":[{"id":"ep_3","url":"https://bolt.io/in","filterTypes":["old.type"],"metadata":{}}],"iterator":"ep_3","done":true}`,
	"/api/v1/app/app_1/endpoint/ep_1/secret":             `{"key":"` + svixSecret + `"}`,
	"/api/v1/app/app_1/endpoint/ep_1/headers":            `{"headers":{"X-Team":"a"},"sensitive":["authorization"]}`,
	"/api/v1/app/app_1/endpoint/ep_1/transformation":     `{"code":"function handler(w) { return w }","enabled":true}`,
	"/api/v1/app/app_1/endpoint/ep_2/secret":             `{"key":"` + svixSecret + `"}`,
	"/api/v1/app/app_1/endpoint/ep_2/headers":            `{"headers":{},"sensitive":[]}`,
	"/api/v1/app/app_1/endpoint/ep_2/transformation":     `{"code":null,"enabled":false}`,
	"/api/v1/app/app_2/endpoint/ep_3/secret":             `{"key":"whpk_ZG9udCB1c2UgdGhpcyBrZXk="}`,
	"/api/v1/app/app_2/endpoint/ep_3/headers":            `{"headers":{},"sensitive":[]}`,
}

func TestSvix(t *testing.T) {
	s := serve(t, svixAccount)
	s.URL += "/api/v1/" // as some copy it from the reference
	a, err := ReadSvix(t.Context(), s)
	if err != nil {
		t.Fatal(err)
	}
	r := NewReport(a, Existing{}, Settings{Retry: "1d", Schemas: true})
	check(t, r, `
		new invoice.paid <- invoice.paid {"description":"An invoice was paid","sample":{"id":"in_7"},"schema":{"type":"object","required":["id"],"properties":{"id":{"type":"string"}},"examples":[{"id":7},{"id":"in_7"}]}}
		new user_created <- User-Created {}
			name User-Created: publish it as user_created, which is also the name that receivers get
		new old.type <- old.type {}
		new ep_1 {"name":"Billing","url":"https://acme.com/hooks","customer":"acme","events":["invoice.paid","user_created"],"description":"[svix ep_1]","secret":"`+svixSecret+`","signature":{"preset":"svix"},"headers":{"X-Team":"a"},"channels":["eu"],"is_active":false,"filter":"false","retry":{"preset":"1d"},"rate_limit":{"per_second":50}}
			rate limit of the application, 5 per second for all its endpoints: run edgerelay webhooks update WEBHOOK --rate-limit N for each webhook
			uid billing: use the webhook's id where your code uses the uid
			metadata: keep it in your own database, with the webhook's id
			header authorization, whose value the other system does not return: run edgerelay webhooks update WEBHOOK with a --header for each header of the webhook
			transformation: write it as a plugin, and run edgerelay webhooks update WEBHOOK --plugin NAME
		new ep_2 {"name":"acme.com","url":"https://acme.com/hooks","customer":"acme","events":["*"],"description":"[svix ep_2]","secret":"`+svixSecret+`","signature":{"preset":"svix"},"is_active":false,"headers":{},"retry":{"preset":"1d"}}
			rate limit of the application, 5 per second for all its endpoints: run edgerelay webhooks update WEBHOOK --rate-limit N for each webhook
		new ep_3 {"name":"bolt.io","url":"https://bolt.io/in","customer":"app_2","events":["old.type"],"description":"[svix ep_3]","is_active":false,"headers":{},"retry":{"preset":"1d"}}
			Ed25519 key, which can't be imported: run edgerelay webhooks update WEBHOOK --signing v1,v1a and give the receiver the public_key that it shows`)
}

// check compares a report with lines that have the result, the name or source's id, and the fields to create. Notes
// follow in lines of their own.
func check(t *testing.T, r *Report, want string) {
	t.Helper()
	var lines []string
	add := func(result Result, name, reason string, fields any, notes []Note) {
		text, err := json.Marshal(fields)
		if err != nil {
			t.Fatal(err)
		}
		if reason != "" {
			text = []byte(reason)
		}
		lines = append(lines, string(result)+" "+name+" "+string(text))
		for _, n := range notes {
			lines = append(lines, n.LeftOut+": "+n.ToDo)
		}
	}
	for _, e := range r.Types {
		add(e.Result, e.Name+" <- "+e.SourceName, e.Reason, e.fields, e.Notes)
	}
	for _, w := range r.Webhooks {
		add(w.Result, w.SourceID, w.Reason, w.fields, w.Notes)
	}
	expected := strings.Split(strings.TrimSpace(want), "\n")
	for i := range max(len(lines), len(expected)) {
		is, should := "", ""
		if i < len(lines) {
			is = lines[i]
		}
		if i < len(expected) {
			should = strings.TrimSpace(expected[i])
		}
		if sorted(is) != sorted(should) {
			t.Errorf("line %d is\n%s\nwant\n%s", i+1, is, should)
		}
	}
}

// sorted returns a line with the members of the object at its end in alphabetical order.
func sorted(line string) string {
	start := strings.Index(line, " {")
	var members map[string]any
	if start < 0 || json.Unmarshal([]byte(line[start:]), &members) != nil {
		return line
	}
	text, _ := json.Marshal(members) // it was decoded from JSON
	return line[:start] + string(text)
}

func TestSvixExport(t *testing.T) {
	a, err := ReadSvixExport([]byte(`{"version":1,"createdAt":"2026-01-01T00:00:00Z","eventTypes":[{"name":"a.b","schemas":null}],"settings":null,"connectors":[]}`))
	if err != nil || len(a.Types) != 1 || a.Types[0].Name != "a.b" || a.Webhooks != nil {
		t.Errorf("%+v %v", a, err)
	}
	if _, err := ReadSvixExport([]byte(`{"data":[]}`)); err == nil || !strings.Contains(err.Error(), "eventTypes") {
		t.Error(err)
	}
}

func TestSvixRegions(t *testing.T) {
	for token, want := range map[string]string{"sk_a.eu": "https://api.eu.svix.com", "testsk_a": "https://api.svix.com", "sk_a.b.us": "https://api.us.svix.com", "sk_a.evil": "https://api.svix.com"} {
		if got := SvixURL(token); got != want {
			t.Errorf("%s: %s", token, got)
		}
	}
}
