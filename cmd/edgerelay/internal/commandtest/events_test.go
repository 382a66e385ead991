package commandtest_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestVerbsOnEvents(t *testing.T) {
	servertest.RunAlone(t, func(t *testing.T) {
		n := servertest.Start(t)
		one := clitest.Run(t, n.URL, "publish", "order.created", "--sample", "--id", "mine", "--channels", "eu").Want(t, 0, "mine", "matched 0")
		if strings.Contains(one.Out, "duplicate") {
			t.Error(one.Out)
		}
		clitest.Run(t, n.URL, "publish", "order.created", "--sample", "--id", "mine").Want(t, 0, "duplicate")
		clitest.Run(t, n.URL, "publish", "order.created", "--data", "{}", "--id", "mine").Want(t, 1, "id_conflict")
		clitest.RunWithInput(t, n.URL, `{"big":12345678901234567890}`, "publish", "order.created", "--data", "-").Want(t, 0, "warning", "data.big")
		clitest.Run(t, n.URL, "events", "get", "mine").Want(t, 0, "order.created", "order_id", "no webhook was subscribed")
		clitest.Run(t, n.URL, "events", "list", "--event", "order.created").Want(t, 0, "ACCEPTED", "mine")
		clitest.Run(t, n.URL, "webhooks", "create", "--name", "Bookkeeping", "--url", "http://127.0.0.1:1", "--events", "*").Want(t, 0)
		clitest.Run(t, n.URL, "publish", "order.created", "-d", "{}", "--id", "other").Want(t, 0, "matched 1 webhook")
		clitest.Run(t, n.URL, "events", "get", "other").Want(t, 0, "WEBHOOK NAME", "Bookkeeping")
		clitest.Run(t, n.URL, "events", "list", "--status", "failed").Want(t, 0, "ACCEPTED")
		clitest.Run(t, n.URL, "events", "erase", "mine").Want(t, 0, "erased mine")
		clitest.Run(t, n.URL, "events", "erase", "mine", "--ordering-key", "k").Want(t, 1, "not_found")
		clitest.Run(t, n.URL, "event-types", "list").Want(t, 0, "product.inventory_low")
		clitest.Run(t, n.URL, "event-types", "get", "order.created").Want(t, 0, "sample", "order_id")
	})
}

func TestFlagsOfEventTypes(t *testing.T) {
	servertest.RunAlone(t, func(t *testing.T) {
		n := servertest.Start(t)
		run := func(line string) clitest.Result { return clitest.Run(t, n.URL, strings.Fields(line)...) }
		run(`event-types put note --hidden --schema {"pattern":"(?<=a)b"}`).Want(t, 0, "warning: the pattern (?<=a)b")
		run("event-types put note --description Note").Want(t, 0, "hidden from customers")
		if out := run("event-types put note --no-hidden --schema null").Want(t, 0).Out; strings.Contains(out, "hidden") || strings.Contains(out, "schema") {
			t.Error(out)
		}
		for _, name := range []string{"orders/../create", ".", "..", "a?b", "a#b", "100%"} {
			run("event-types put "+name).Want(t, 1, "words of A-Z")
		}
		run("tenants create billing --no-built-in-event-types").Want(t, 0)
		run("publish order.created -d {} --tenant billing").Want(t, 1, "unknown event type")
		run("tenants settings --tenant billing --built-in-event-types").Want(t, 0)
		run("publish order.created -d {} --tenant billing").Want(t, 0)
	})
}

// Several events can have the same id with different ordering keys, because a node forgets ids when it restarts.
// Without an ordering key, all of them are erased.
func TestEraseEveryEventOfAnID(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		keys := []string{"", "a", "b"}
		for _, key := range keys {
			n = n.Restart()
			body := `{"event":"order.created","id":"e1","data":{"secret":1}}`
			if key != "" {
				body = strings.Replace(body, "{", `{"ordering_key":"`+key+`",`, 1)
			}
			n.Must(t, 202, "POST", "/api/events", body)
		}
		erased := func() (all []string) {
			for _, key := range keys {
				if n.Must(t, 200, "GET", "/api/events/e1?ordering_key="+key, "").Object(t)["data"] == nil {
					all = append(all, key)
				}
			}
			return all
		}
		clitest.Run(t, n.URL, "events", "erase", "e1", "--ordering-key", "a").Want(t, 0, "erased e1")
		if got := erased(); !slices.Equal(got, []string{"a"}) {
			t.Errorf("with an ordering key, the events under %q are erased", got)
		}
		clitest.Run(t, n.URL, "events", "erase", "e1").Want(t, 0, "erased e1")
		if got := erased(); !slices.Equal(got, keys) {
			t.Errorf("without an ordering key, only the events under %q are erased", got)
		}
	})
}

type deliveryRow struct {
	Webhook string `json:"webhook_id"`
	Status  string
	At      string `json:"last_attempt_at"`
	Code    int    `json:"response_code"`
	Error   string
	Excerpt string `json:"response_excerpt"`
	Next    string `json:"next_attempt_at"`
	Waiting *struct{ Reason, Message, Since string }
}

func deliveriesOf(t testing.TB, n *servertest.Node, event string) map[string]deliveryRow {
	t.Helper()
	var e struct{ Deliveries []deliveryRow }
	n.Must(t, 200, "GET", "/api/events/"+event, "").Into(t, &e)
	rows := map[string]deliveryRow{}
	for _, d := range e.Deliveries {
		rows[d.Webhook] = d
	}
	return rows
}

// Each delivery of an event says how its last attempt ended, and why it waits.
func TestEventSaysWhyItsDeliveriesWait(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		done := n.Subscribe(t, servertest.Respond(t, 200, "thanks"), "")
		refuses := n.Subscribe(t, servertest.Respond(t, 401, "Invalid signature\n"+strings.Repeat("é", 400)), `,"retry":{"initial_delay_ms":3600000,"max_delay_ms":3600000}`)
		dead := n.Subscribe(t, servertest.Respond(t, 500, "duplicate key"), `,"max_retries":1`)
		paused := n.Subscribe(t, servertest.Respond(t, 200, ""), `,"paused":true`)
		id := n.PublishOrder(t)
		var rows map[string]deliveryRow
		servertest.Eventually(t, "the first attempts", func() bool {
			rows = deliveriesOf(t, n, id)
			return rows[done.ID].Status == "succeeded" && rows[refuses.ID].Status == "retrying" && rows[dead.ID].Status == "dead"
		})
		if d := rows[done.ID]; d.Code != 200 || d.Excerpt != "thanks" || d.Error != "" || d.At == "" || d.Waiting != nil {
			t.Errorf("succeeded: %+v", d)
		}
		if d := rows[dead.ID]; d.Code != 500 || d.Excerpt != "duplicate key" || d.Error != "status_500" || d.Waiting != nil {
			t.Errorf("dead: %+v", d)
		}
		d := rows[refuses.ID]
		if d.Code != 401 || d.Error != "status_401" || !strings.HasPrefix(d.Excerpt, "Invalid signature\né") || len([]rune(d.Excerpt)) != 300 {
			t.Errorf("retrying: %+v", d)
		}
		if w := d.Waiting; w == nil || w.Reason != "retry" || w.Since != d.At || !strings.HasPrefix(w.Message, "The last attempt failed with HTTP 401. Next attempt at 20") {
			t.Errorf("retrying: %+v", w)
		}
		if w := rows[paused.ID].Waiting; w == nil || w.Reason != "paused" {
			t.Errorf("paused: %+v", w)
		}
		clitest.Run(t, n.URL, "events", "get", id).Want(t, 0, "The last attempt failed with HTTP 401. Next attempt at", "HTTP 500: duplicate key", "The webhook is paused")
		n.Must(t, 200, "PATCH", "/api/webhooks/"+refuses.ID, `{"is_active":false}`)
		if w := deliveriesOf(t, n, id)[refuses.ID].Waiting; w == nil || w.Reason != "inactive" {
			t.Errorf("switched off: %+v", w)
		}
		n.Must(t, 200, "POST", "/api/cluster/pause", "")
		if w := deliveriesOf(t, n, id)[refuses.ID].Waiting; w == nil || w.Reason != "all_paused" || w.Since == "" {
			t.Errorf("all paused: %+v", w)
		}
		var listed []struct{ Deliveries []deliveryRow }
		n.Must(t, 200, "GET", "/api/events", "").Into(t, &listed)
		for _, d := range listed[0].Deliveries {
			if want := rows[d.Webhook].Code; d.Code != want {
				t.Errorf("the list shows the response code %d, want %d", d.Code, want)
			}
		}
	})
}

func TestDataCannotControlTheTerminal(t *testing.T) {
	servertest.RunAlone(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.Must(t, 202, "POST", "/api/events", `{"id":"e1","event":"order.created","data":{"name":"a\u009b2J\u202e"}}`)
		for _, format := range []string{"text", "json"} {
			clitest.Run(t, n.URL, "events", "get", "e1", "-o", format).Want(t, 0, `"a\u009b2J\u202e"`)
		}
	})
}
