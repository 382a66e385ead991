package importer

import (
	"strings"
	"testing"
)

// convoyAccount answers as versions from 2024 do, except for the second endpoint, which has the older names.
var convoyAccount = map[string]string{
	"/api/v1/projects/p1": `{"status":true,"message":"","data":{"uid":"p1","config":{"signature":{"header":"X-Convoy-Signature","versions":[{"uid":"1","hash":"SHA256","encoding":"hex"},{"uid":"2","hash":"SHA512","encoding":"base64"}]}}}}`,
	"/api/v1/projects/p1/event-types": `{"status":true,"message":"Event types fetched successfully","data":[
		{"uid":"1","name":"*","description":"","category":""},{"uid":"2","name":"order.shipped","description":"d","json_schema":"eyJ0eXBlIjoib2JqZWN0In0=","deprecated_at":null},
		{"uid":"3","name":"old","deprecated_at":"2025-01-01T00:00:00Z"}]}`,
	"/api/v1/projects/p1/endpoints?perPage=100": `{"status":true,"message":"Endpoints fetched successfully","data":{"content":[
		{"uid":"e1","name":"Shop","url":"https://shop.io/h","owner_id":"acme","description":"Orders","status":"active","http_timeout":10,"rate_limit":120,"rate_limit_duration":60,"content_type":"application/json",
		 "support_email":"dev@shop.io","advanced_signatures":true,"secrets":[{"uid":"s","value":"Vuk5LM0uujddIsqO5v_eSuz88","expires_at":null}],
		 "authentication":{"type":"api_key","api_key":{"header_name":"X-Key","header_value":"k1"}}}],
		"pagination":{"per_page":100,"has_next_page":true,"has_prev_page":false,"next_page_cursor":"e1","prev_page_cursor":""}}}`,
	"/api/v1/projects/p1/endpoints?next_page_cursor=e1&perPage=100": `{"status":true,"message":"","data":{"content":[
		{"uid":"e2","title":"Old","target_url":"https://old.io/h","owner_id":"","status":"inactive","http_timeout":"5s","rate_limit":0,"rate_limit_duration":"","authentication":{"type":"basic_auth","basic_auth":{"username":"u","password":"p"}}},
		{"uid":"e3","name":"Unused","url":"https://unused.io/","owner_id":"acme","status":"active"}],
		"pagination":{"per_page":100,"has_next_page":false,"next_page_cursor":"e3"}}}`,
	"/api/v1/projects/p1/subscriptions?perPage=100": `{"status":true,"message":"","data":{"content":[
		{"uid":"b1","type":"api","name":"a","endpoint_metadata":{"uid":"e1"},"filter_config":{"event_types":["order.shipped"],"filter":{"headers":{},"body":{}}}},
		{"uid":"b2","type":"api","name":"b","endpoint_metadata":{"uid":"e1"},"filter_config":{"event_types":["order.lost"]},"function":"function transform(p) { return p }"},
		{"uid":"b3","type":"api","name":"c","endpoint_metadata":{"uid":"e2"},"filter_config":{"event_types":["*"]}},
		{"uid":"b4","type":"cli","name":"d","endpoint_metadata":{"uid":"e3"}}],"pagination":{"has_next_page":false}}}`,
	"/api/v1/projects/p1/subscriptions/b1/filters": `{"status":true,"message":"","data":[{"uid":"f","event_type":"order.shipped","body":{},"headers":{}}]}`,
	"/api/v1/projects/p1/subscriptions/b3/filters": `{"status":true,"message":"","data":[{"uid":"f","event_type":"*","body":{"total":{"$gte":100}},"headers":{}}]}`,
}

func TestConvoy(t *testing.T) {
	s := serve(t, convoyAccount)
	a, err := ReadConvoy(t.Context(), s, "p1")
	if err != nil {
		t.Fatal(err)
	}
	r := NewReport(a, Existing{}, Settings{Retry: "1h", Schemas: true})
	check(t, r, `
		new order.shipped <- order.shipped {"description":"d","schema":{"type":"object"}}
		new order.lost <- order.lost {}
		new e1 {"name":"Shop","url":"https://shop.io/h","customer":"acme","events":["order.shipped","order.lost"],"description":"Orders [convoy e1]","is_active":false,"filter":"false","headers":{"X-Key":"k1"},"timeout_seconds":10,"retry":{"preset":"1h"},"rate_limit":{"per_second":2,"burst":120},"signature":{"headers":{"X-Convoy-Idempotency-Key":"{id}","X-Convoy-Signature":"t={timestamp},v1={signature}"},"content":"{timestamp},{body}","algorithm":"hmac-sha256","encoding":"hex","secret":"Vuk5LM0uujddIsqO5v_eSuz88"}}
			function: `+doPlugin+`
			notifications by email, Slack or Teams: create a webhook for the event types webhook.* and delivery.*
			signature v2 (SHA512, base64): make sure that the receiver accepts v1, which is kept
		new e2 {"name":"Old","url":"https://old.io/h","customer":"e2","events":["*"],"description":"[convoy e2]","is_active":false,"filter":"false","auth":{"type":"basic","username":"u","password":"p"},"timeout_seconds":5,"retry":{"preset":"1h"},"signature":{"headers":{"X-Convoy-Idempotency-Key":"{id}","X-Convoy-Signature":"{signature}"},"algorithm":"hmac-sha512","encoding":"base64"}}
			there is no owner_id: publish events for this webhook with Convoy's uid as the customer
			filter [{"event_type":"*","body":{"total":{"$gte":100}}}]: check this filter, and run edgerelay webhooks update WEBHOOK --filter 'data.total >= 100'
			signing secret, which the other system does not return: run edgerelay webhooks rotate-secret WEBHOOK --grace 0 and give the new secret to the receiver
		left_out e3 it has no subscription, so it gets no events`)
	s.Token = "wrong"
	if _, err := ReadConvoy(t.Context(), s, "p1"); err == nil || !strings.Contains(err.Error(), "Check the token") {
		t.Error(err)
	}
}

func TestUnreadableSchemaOfConvoyIsReported(t *testing.T) {
	for raw, wantNotes := range map[string]int{`"not base64"`: 1, `"eyJ0eXBl"`: 1, `"e30="`: 0, `""`: 0, `null`: 0} {
		account := &Account{Types: []Type{{Name: "a", Schema: plainSchema([]byte(raw))}}}
		notes := NewReport(account, Existing{}, Settings{Schemas: true}).Types[0].Notes
		if len(notes) != wantNotes {
			t.Errorf("the schema %s has the notes %v", raw, notes)
		}
	}
}
