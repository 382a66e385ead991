package routetest_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

const shopper = "ada@shop.example"

// publishWithEmail publishes an event, a second after the previous one.
func publishWithEmail(t *testing.T, n *servertest.Node, id, eventType, email string, headers ...string) {
	t.Helper()
	time.Sleep(time.Second)

	body := fmt.Sprintf(`{"id":%q,"event":%q,"data":{"email":%q}}`, id, eventType, email)
	n.Must(t, 202, "POST", "/api/events", body, headers...)
}

func TestReferencesOfAnEventType(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		const path = "/api/event-types/order.created"
		n := servertest.Start(t)
		builtIn := fmt.Sprint(n.Must(t, 200, "GET", path, "").Object(t)["references"])

		for _, step := range []struct{ body, want string }{
			{`{"description":"a"}`, builtIn},
			{`{"references":["a","b.c"]}`, "[a b.c]"},
			{`{"description":"b"}`, "[a b.c]"},
			{`{"references":[]}`, "[]"},
			{`{"references":null}`, builtIn},
		} {
			n.Must(t, 200, "PUT", path, step.body)
			if got := fmt.Sprint(n.Must(t, 200, "GET", path, "").Object(t)["references"]); got != step.want {
				t.Errorf("after %s, the references are %s", step.body, got)
			}
		}

		for _, bad := range []string{`"a"`, `[""]`, `["a","a"]`, `["a","b","c","d","e","f","g","h","i"]`} {
			if r := n.Must(t, 400, "PUT", path, `{"references":`+bad+`}`); r.Body.Error.Field != "references" {
				t.Errorf("%s: %s", bad, r.Raw)
			}
		}
	})
}

func TestReferenceThatTheSampleLacksCausesAWarning(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		for _, c := range []struct {
			name, body string
			warned     bool
		}{
			{"note", `{"references":["note_id","email"],"sample":{ "id": 1, "email": "a@b.c" }}`, false},
			{"note", `{"references":["data.email"]}`, true},
			{"order.created", `{"references":["billing.email"]}`, false},
		} {
			r := n.Must(t, 200, "PUT", "/api/event-types/"+c.name, c.body)
			if strings.Contains(r.Raw, "reference_not_in_sample") != c.warned {
				t.Errorf("%s: %s", c.body, r.Raw)
			}
		}
	})
}

func TestEventsAreListedByReference(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n, mine, theirs := servertest.StartWithTenants(t)
		n.Must(t, 200, "PUT", "/api/event-types/note", `{}`, mine)
		publishWithEmail(t, n, "older", "note", shopper, mine)
		n.Must(t, 200, "PUT", "/api/event-types/note", `{"references":["email"]}`, mine)
		publishWithEmail(t, n, "note", "note", shopper, mine)
		publishWithEmail(t, n, "order", "order.created", shopper, mine)
		publishWithEmail(t, n, "similar", "order.created", "n"+shopper, mine)
		publishWithEmail(t, n, "foreign", "order.created", shopper, theirs)

		expect := func(query, key, ids string, warned bool) *servertest.Response {
			t.Helper()
			r := n.Must(t, 200, "GET", "/api/events?ref="+shopper+query, "", key)
			if strings.Join(r.IDs(t), " ") != ids || strings.Contains(r.Raw, "references_missing") != warned {
				t.Fatalf("with %q: %s", query, r.Raw)
			}
			return r
		}
		first := expect("&limit=1", mine, "order", true)
		expect("&cursor="+*first.Body.Next, mine, "note", true)
		expect("&event=order.created", mine, "order", false)
		expect("&text=other", mine, "", true)
		expect("", theirs, "foreign", false)

		n.Must(t, 400, "GET", "/api/events?ref=", "", mine)
		n.Must(t, 400, "GET", "/api/events?ref="+strings.Repeat("a", 257), "", mine)
	})
}

func TestErasureByReferenceIncludesOlderEventsOfOneTenant(t *testing.T) {
	const shopper = "guest-4711" // an address would be found in all fields

	servertest.Run(t, func(t *testing.T) {
		n, mine, theirs := servertest.StartWithTenants(t)
		for _, name := range []string{"older", "plain", "plain.deleted"} {
			n.Must(t, 200, "PUT", "/api/event-types/"+name, `{}`, mine)
			publishWithEmail(t, n, strings.TrimPrefix(name, "plain."), name, shopper, mine)
		}
		n.Must(t, 200, "PUT", "/api/event-types/older", `{"references":["email"]}`, mine)
		n.Must(t, 200, "DELETE", "/api/event-types/plain.deleted", "", mine)
		publishWithEmail(t, n, "order", "order.created", shopper, mine)
		publishWithEmail(t, n, "foreign", "order.created", shopper, theirs)

		for _, dryRun := range []string{"true", "false"} {
			r := n.Must(t, 200, "POST", "/api/events/erase", `{"ref":"`+shopper+`","dry_run":`+dryRun+`}`, mine)
			want := `{"dry_run":` + dryRun + `,"events":2,"by_event":{"older":1,"order.created":1},` +
				`"by_field":{"email":2},"types_without_references":["plain","plain.deleted"],"next_cursor":null}`
			if string(r.Body.Data) != want {
				t.Errorf("got %s", r.Raw)
			}
		}
		if left := n.Must(t, 200, "GET", "/api/events?text="+shopper, "", mine).IDs(t); len(left) != 2 {
			t.Errorf("the value is still in %v", left)
		}

		admin := servertest.Key{Key: servertest.AdminKey}.Header()
		n.Must(t, 200, "DELETE", "/api/tenants/theirs", "", admin)
		r := n.Must(t, 200, "POST", "/api/events/erase?tenant=theirs", `{"ref":"`+shopper+`"}`, admin)
		if r.Object(t)["events"] != 1.0 || strings.Contains(r.Raw, "plain") {
			t.Errorf("in the deleted tenant: %s", r.Raw)
		}
	})
}

func TestErasedReferenceIsNotRecorded(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		const ref = `{"ref":"` + shopper + `"`
		n := servertest.Start(t, "--log-level", "debug")
		publishWithEmail(t, n, "order", "order.created", shopper)

		var seen string
		for _, bad := range []string{
			`{}`, `{"ref":""}`, ref, ref + `,"field":""}`, ref + `,"field":"emial"}`, ref + `,"cursor":"x"}`,
			ref + `,"ref":"b"}`, ref + `,"anywere":true}`, ref + `,"anywhere":true,"field":"email"}`,
			`{"ref":"` + strings.Repeat(shopper, 20) + `"}`,
		} {
			seen += n.Must(t, 400, "POST", "/api/events/erase", bad).Raw
		}

		// If the key were stored with a digest of the first body, the second request would be refused.
		for _, body := range []string{ref + `,"dry_run":true}`, ref + `}`} {
			seen += n.Must(t, 200, "POST", "/api/events/erase", body, "Idempotency-Key: k").Raw
		}

		audit := n.Must(t, 200, "GET", "/api/audit", "").Raw
		if strings.Count(audit, "event.erase_reference") != 1 {
			t.Errorf("the audit log is %s", audit)
		}
		if all := seen + audit + n.Log(); strings.Contains(all, shopper) {
			t.Errorf("the address is in %s", all)
		}
	})
}

func TestListsShowReferencesOnlyWithTheData(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		pushScript(t, n, "mask", "export default e => ({...e, data: {}})")
		receiver := servertest.Receive(t, func(*http.Request) int { return 500 })
		path := "/api/webhooks/" + n.Subscribe(t, receiver.URL, `,"customer":"green","max_retries":1`).ID
		admin, customer := signIn(t, n)

		n.Must(t, 200, "PUT", "/api/event-types/order.created", `{"references":["receipt"]}`, admin)
		const event = `{"id":"e","event":"order.created","customer":"green","data":{"receipt":"R-1"}}`
		n.Must(t, 202, "POST", "/api/events", event, admin)
		servertest.Eventually(t, "the failure", func() bool {
			return len(n.Must(t, 200, "GET", path+"/replay", "", admin).IDs(t)) == 1
		})

		check := func(who, key string, want bool) {
			t.Helper()
			for _, list := range []string{"/api/events", path + "/logs", path + "/replay"} {
				raw := n.Must(t, 200, "GET", list, "", key).Raw
				if strings.Contains(raw, `"references":[{"field":"receipt","value":"R-1"}]`) != want {
					t.Errorf("%s gets from %s: %s", who, list, raw)
				}
			}
		}
		check("a customer", customer, true)

		n.Must(t, 200, "PATCH", path, `{"plugins":[{"name":"mask"}]}`, admin, servertest.Confirmed)
		check("a customer with a plugin", customer, false)
		check("an admin", admin, true)

		n.Must(t, 200, "DELETE", "/api/events/e/data", "", admin)
		check("after the erasure, an admin", admin, false)
	})
}

func TestErasureFindsAnAddressInAllFields(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","data":{"gift":{"to":"Ada <ada@example.com>"}}}`)
		n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","data":{"gift":{"to":"bob@example.com"}}}`)

		if r := n.Must(t, 200, "POST", "/api/events/erase", `{"ref":"ada@example.com"}`); r.Object(t)["events"] != 1.0 {
			t.Error(r.Raw)
		}
	})
}
