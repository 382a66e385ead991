package systemevent

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/catalogue"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
)

var (
	about1 = &relay.Webhook{Ordinal: 7, Tenant: 1, ID: "id-7", Name: "a <name>", URL: "https://a.example/hook/x?token=secret#no", Channels: []string{"eu"}, Active: true, Events: []string{"order.*"}}
	at     = time.Unix(1_737_023_400, 0)
)

func listener(ordinal, tenant uint32, channels []string, events ...string) *relay.Webhook {
	return &relay.Webhook{Ordinal: ordinal, Tenant: tenant, Events: events, Channels: channels, Active: true}
}

// all returns one system event of each type.
func all(to Matcher) map[string]*relay.Event {
	o := &relay.Outcome{Attempt: 3, StatusCode: 500, Error: "status_500"}
	e := &relay.Event{Tenant: 1, ID: "evt_1", Type: "order.created", OrderingKey: "k"}
	failure := relay.Failure{ID: "fail_1", EventID: "evt_1", EventType: "order.created", StatusCode: 500, Error: "status_500"}
	summary := &Summary{Count: 3, First: at, Last: at, Cause: failure, CauseCount: 2, Examples: []relay.Failure{failure}, Page: "https://ui.example/"}
	return map[string]*relay.Event{"delivery.dead": Dead(to, about1, o, e, "because", at), "webhook.failing": Failing(to, about1, o, 20, at, at),
		"webhook.recovered": Recovered(to, about1, at, at.Add(time.Minute), "https://ui.example/"), "webhook.deliveries_failed": DeliveriesFailed(to, about1, summary, at)}
}

func TestOnlySubscribersOfTheTenantAndChannelGetSystemEvents(t *testing.T) {
	r := registry.New()
	r.Reset(registry.Snapshot{Webhooks: []*relay.Webhook{about1, listener(8, 1, nil, "*"), listener(9, 2, nil, "webhook.*", "delivery.*")}})
	for name, e := range all(r) {
		if e != nil {
			t.Errorf("%s was raised for nobody: %+v", name, e)
		}
	}
	r.Put(listener(1, 1, nil, "webhook.*", "delivery.dead"))
	r.Put(listener(2, 1, []string{"eu"}, "webhook.*", "delivery.*"))
	r.Put(listener(3, 1, []string{"us"}, "webhook.*", "delivery.*"))
	for name, e := range all(r) {
		if e.Type != name || e.Tenant != 1 || len(e.Targets) != 2 || e.Targets[0].Webhook != 1 || e.Targets[1].Webhook != 2 || e.ID != "" {
			t.Errorf("%s: %+v", name, e)
		}
	}
	if e := Dead(r, about1, &relay.Outcome{}, &relay.Event{Type: "delivery.dead"}, "", at); e != nil {
		t.Error("a failed system event raised another")
	}
}

// The data has the fields of the sample in the event catalogue, and no secrets.
func TestDataMatchesTheCatalogueSample(t *testing.T) {
	r := registry.New()
	r.Put(listener(1, 1, nil, "webhook.*", "delivery.*"))
	for name, e := range all(r) {
		sample, ok := catalogue.BuiltIn(name)
		if !ok {
			t.Fatalf("%s is not in the catalogue", name)
		}
		var got, want map[string]any
		if err := json.Unmarshal(e.Data, &got); err != nil {
			t.Fatal(err)
		}
		if err := json.Unmarshal(sample.Sample, &want); err != nil {
			t.Fatal(err)
		}
		if !slices.Equal(slices.Sorted(maps.Keys(got)), slices.Sorted(maps.Keys(want))) {
			t.Errorf("%s: %s, the sample is %s", name, e.Data, sample.Sample)
		}
		if got["webhook_url"] != "https://a.example/hook/x" || strings.Contains(string(e.Data), "secret") || got["webhook_name"] != "a <name>" || !strings.Contains(string(e.Data), "<name>") {
			t.Errorf("%s: %s", name, e.Data)
		}
	}
	const dead = `{"webhook_id":"id-7","webhook_name":"a <name>","webhook_url":"https://a.example/hook/x","reason":"because","failure_id":"`
	if d := string(all(r)["delivery.dead"].Data); !strings.HasPrefix(d, dead+relay.FailureID(1, "k", "evt_1", 7)+`"`) || !strings.HasSuffix(d, `"event_id":"evt_1","event":"order.created","attempts":3,"last_response_code":500,"last_error":"status_500","failed_at":"2025-01-16T10:30:00Z","will_resend":false}`) {
		t.Error(d)
	}
}

func TestMaskedURL(t *testing.T) {
	for typed, want := range map[string]string{
		"https://a.b":                        "https://a.b",
		"https://a.b/x%2Fy/ü//c@d?key=1#e":   "https://a.b/x%2Fy/ü//c@d",
		"https://user:pw@a.b/x":              "https://a.b/x",
		"https://user:p@w@a.b?k":             "https://a.b",
		"https://a.b/hooks/0123456789abcdef": "https://a.b/hooks/***",
	} {
		if got := maskedURL(typed); got != want {
			t.Errorf("%s is shown as %s, want %s", typed, got, want)
		}
	}
}

// A customer may subscribe to events about its own webhooks. They don't say which plugin failed, and why.
func TestCustomersSeeNoPlugins(t *testing.T) {
	r := registry.New()
	r.Put(listener(1, 1, nil, "webhook.*", "delivery.*"))
	owned := *about1
	owned.Customer = "green"
	o := &relay.Outcome{Attempt: 3, Error: "plugin: ledger@3: account 4711"}
	failure := relay.Failure{Error: o.Error}
	for _, e := range []*relay.Event{
		Dead(r, &owned, o, &relay.Event{Tenant: 1, ID: "evt_1", Type: "order.created"}, "because", at),
		DeliveriesFailed(r, &owned, &Summary{Count: 1, First: at, Last: at, Cause: failure, CauseCount: 1}, at),
	} {
		if data := string(e.Data); strings.Contains(data, "ledger") || !strings.Contains(data, `"last_error":"plugin"`) {
			t.Errorf("%s has %s", e.Type, data)
		}
	}
}
