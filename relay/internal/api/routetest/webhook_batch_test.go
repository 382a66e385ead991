package routetest_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestBatchIsReplacedAsAWholeAndFilledWithDefaults(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		path := "/api/webhooks/" + n.Subscribe(t, "https://a.example/", "").ID
		const highest = `{"max_events":1000,"max_bytes":1048576,"max_wait_ms":30000}`
		const lowest = `{"max_events":1,"max_bytes":1024,"max_wait_ms":0}`
		for _, c := range []struct{ change, want string }{
			{`"name":"single"`, `null`},
			{`"batch":` + highest, highest},
			{`"batch":` + lowest, lowest},
			{`"name":"kept"`, lowest},
			{`"batch":{"max_events":7}`, `{"max_events":7,"max_bytes":102400,"max_wait_ms":1000}`},
			{`"batch":{"format":"array","body":null}`, `{"max_events":100,"max_bytes":102400,"max_wait_ms":1000}`},
			{`"batch":{}`, `{"max_events":100,"max_bytes":102400,"max_wait_ms":1000}`},
			{`"format":"slack","batch":null`, `null`},
			{`"batch":` + lowest + `,"format":"json"`, lowest},
		} {
			n.Must(t, 200, "PATCH", path, "{"+c.change+"}")
			if got := n.Must(t, 200, "GET", path, "").Raw; !strings.Contains(got, `"batch":`+c.want) {
				t.Errorf("after %s: got %s, want the batch %s", c.change, got, c.want)
			}
		}
	})
}

func TestInvalidBatchIsRefused(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		path := "/api/webhooks/" + n.Subscribe(t, "https://a.example/", "").ID
		for _, c := range []struct{ batch, field, want string }{
			{`true`, "batch", "object"},
			{`{"max_events":0}`, "batch.max_events", "from 1 to 1000"},
			{`{"max_events":1001}`, "batch.max_events", "from 1 to 1000"},
			{`{"max_bytes":1023}`, "batch.max_bytes", "from 1024 to 1048576"},
			{`{"max_bytes":1048577}`, "batch.max_bytes", "from 1024 to 1048576"},
			{`{"max_wait_ms":-1}`, "batch.max_wait_ms", "from 0 to 30000"},
			{`{"max_wait_ms":30001}`, "batch.max_wait_ms", "from 0 to 30000"},
			{`{"format":"csv"}`, "batch.format", "lines"},
			{`{"body":"{}"}`, "batch.body", "{items} exactly once"},
			{`{"body":"{\"a\":\"{items}\"}"}`, "batch.body", "must be JSON"},
			{`{"body":{"records":{"items":null}}}`, "batch.body", "single quotes"},
			{`{},"item_success":"true"`, "item_success", "move it into batch"},
			{`{"item_success":"ok"}`, "batch.item_success", "body[index].ok"},
			{`{"path":"/{time}"}`, "batch.path", "must contain {id}"},
			{`{"path":"/{hour}/{id}"}`, "batch.path", "use only {date}, {time} and {id}"},
			{`{"path":"{id}"}`, "batch.path", `must start with "/"`},
			{`{"path":"/{id}/../a"}`, "batch.path", `".."`},
			{`{"path":"/a#{id}"}`, "batch.path", "percent-encoded"},
			{`{"max_event":5}`, "batch.max_event", "batch.max_events"},
		} {
			e := n.Must(t, 400, "PATCH", path, `{"batch":`+c.batch+`}`).Body.Error
			if e.Field != c.field || !strings.Contains(e.Message, c.want) {
				t.Errorf("%+v: got %+v", c, e)
			}
		}
	})
}

func TestLikelyMistakesInABatchGetAWarning(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		path := "/api/webhooks/" + n.Subscribe(t, "https://a.example/", "").ID

		for batch, want := range map[string]string{
			`{"body":"[ {items} ]"}`:                     "nested_array",
			`{"body":"[{items}]","format":"lines"}`:      "",
			`{"item_success":"body[0].ok"}`:              "same_for_all_items",
			`{"item_success":"body.all(item, item.ok)"}`: "same_for_all_items",
			`{"item_success":"body[index].ok"}`:          "",
			`{"item_success":"item.id in body"}`:         "",
		} {
			got := ""
			for _, w := range n.Must(t, 200, "PATCH", path, `{"batch":`+batch+`}`).Body.Warnings {
				got += w.Code
			}
			if got != want {
				t.Errorf("%s: got %q, want %q", batch, got, want)
			}
		}
	})
}

func TestMessagesForPeopleCannotBeBatched(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t, "--smtp-url=smtp://127.0.0.1:1", "--smtp-from=relay@example.com")
		for message, remedy := range map[string]string{
			`"format":"slack"`: "format to json", `"format":"teams"`: "format to json", `"format":"text"`: "format to json",
			`"url":"mailto:ops@example.com"`: "use an HTTP URL",
		} {
			const batch = `"batch":{}`
			for _, c := range []struct{ first, then string }{
				{"", batch + "," + message}, {"", message + "," + batch}, {batch, message}, {message, batch},
			} {
				path := "/api/webhooks/" + n.Subscribe(t, "https://a.example/", "").ID
				n.Must(t, 200, "PATCH", path, "{"+c.first+"}")
				e := n.Must(t, 400, "PATCH", path, "{"+c.then+"}").Body.Error
				if e.Field != "batch" || !strings.Contains(e.Message, remedy) {
					t.Errorf("%+v: got %+v", c, e)
				}
			}
		}
	})
}

func TestPreviewWarnsThatBatchesChangeTheBody(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		path := "/api/webhooks/" + n.Subscribe(t, "https://a.example/", `,"batch":{}`).ID + "/preview"
		for change, want := range map[string]bool{`{"batch":null}`: true, `{"batch":{"max_events":5}}`: false} {
			if got := n.Must(t, 200, "POST", path, change).Raw; strings.Contains(got, "batch_not_previewed") != want {
				t.Errorf("%s: got %s", change, got)
			}
		}
	})
}

func TestCustomersCanSetBatch(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		path := "/api/webhooks/" + n.Subscribe(t, "https://a.example/", `,"customer":"green"`).ID
		_, customer := signIn(t, n)
		if w := n.Must(t, 200, "PATCH", path, `{"batch":{}}`, customer).Object(t); w["batch"] == nil {
			t.Errorf("got %v", w)
		}
	})
}

func TestLogOfAnEventHasItsFailedBatch(t *testing.T) {
	servertest.OnOneNode(t, servertest.BatchPerPartition)
	servertest.Run(t, func(t *testing.T) {
		n, rc := servertest.Start(t), servertest.Receive(t, func(r *http.Request) int {
			return map[string]int{"1": 200, "2": 400}[r.Header.Get("X-Webhook-Batch-Size")]
		})
		path := "/api/webhooks/" + n.Subscribe(t, rc.URL, `,"batch":{"max_events":2,"max_wait_ms":30000}`).ID
		n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","data":{},"id":"a"}`)
		if got := n.Must(t, 200, "GET", "/api/events/a", "").Raw; !strings.Contains(got, "batch to fill") {
			t.Errorf("the event doesn't say why it waits: %s", got)
		}
		n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","data":{},"id":"b"}`)
		var log []struct{ Status string }
		servertest.Eventually(t, "the success", func() bool {
			n.Must(t, 200, "GET", path+"/logs?event_id=b", "").Into(t, &log)
			return len(log) > 0 && log[0].Status == "succeeded"
		})
		if len(log) != 2 || log[1].Status != "failed" {
			t.Errorf("the log has %+v", log)
		}
	})
}

func TestLogShowsEachEventOfABatchAndATestIsAnArray(t *testing.T) {
	servertest.OnOneNode(t, servertest.BatchPerPartition)
	servertest.Run(t, func(t *testing.T) {
		n, rc := servertest.Start(t), servertest.Receive(t, func(*http.Request) int { return 200 })
		path := "/api/webhooks/" + n.Subscribe(t, rc.URL, `,"batch":{"max_events":2,"max_wait_ms":30000}`).ID
		for _, id := range []string{"a", "b"} {
			n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","data":{},"id":"`+id+`"}`)
		}
		var log []struct {
			Batch   relay.SentBatch
			Request struct {
				Headers map[string]string
				Body    string
			}
		}
		servertest.Eventually(t, "both are logged", func() bool {
			n.Must(t, 200, "GET", path+"/logs", "").Into(t, &log)
			return len(log) == 2
		})
		n.Must(t, 200, "POST", path+"/test", "")
		n.Must(t, 200, "PATCH", path, `{"batch":null}`)
		n.Must(t, 200, "GET", path+"/logs", "").Into(t, &log)
		got := rc.Wait(t, 2)
		joined := strings.Replace(log[2].Request.Body+log[1].Request.Body, "][", ",", 1)
		if string(got[0].Body) != joined || string(got[1].Body) != log[0].Request.Body || got[1].Body[0] != '[' {
			t.Errorf("received %s and %s, but the log has %+v", got[0].Body, got[1].Body, log)
		}
		for i, sent := range []servertest.Delivery{got[1], got[0], got[0]} {
			for name, value := range log[i].Request.Headers {
				if value != "***" && value != sent.Header.Get(name) {
					t.Errorf("%s was %q, but the log has %q", name, sent.Header.Get(name), value)
				}
			}
			if b := log[i].Batch; b.ID != sent.Header.Get("webhook-id") || b.Size != min(i+1, 2) {
				t.Errorf("entry %d has the batch %+v", i, b)
			}
		}
	})
}

func TestCustomerCannotSeeOrChangeRulesForItems(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		const rule = `"item_success":"body[index].ok"`
		path := "/api/webhooks/" + n.Subscribe(t, "https://a.example/", `,"customer":"green","batch":{`+rule+`}`).ID

		var root servertest.Key
		n.Must(t, 201, "POST", "/api/keys", `{"name":"me","role":"admin"}`).Into(t, &root)
		customer := portalKey(t, n, root, "green")

		for _, batch := range []string{`{"item_success":"true"}`, `{"body":"[{items}]"}`, `null`} {
			n.Must(t, 400, "PATCH", path, `{"batch":`+batch+`}`, customer)
		}
		if got := n.Must(t, 200, "PATCH", path, `{"batch":{"max_events":7}}`, customer).Raw; strings.Contains(got, rule) {
			t.Errorf("the customer sees %s", got)
		}
		if got := n.Must(t, 200, "GET", path, "", root.Header()).Raw; !strings.Contains(got, rule) {
			t.Errorf("the rule is lost: %s", got)
		}
	})
}
