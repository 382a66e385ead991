package routetest_test

import (
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// waitToShow waits until the response to a GET request contains a text.
func waitToShow(t *testing.T, n *servertest.Node, path, want string) {
	t.Helper()
	servertest.Eventually(t, want+" in "+path, func() bool {
		return strings.Contains(n.Must(t, 200, "GET", path, "").Raw, want)
	})
}

func TestLogAndStatisticsFollowTheRules(t *testing.T) {
	cases := []struct {
		status                  int
		rule, log, stats, shown string
	}{
		{409, `"success":"status == 409"`, `"status":"succeeded","response_code":409,"error":null,"rule":"success"`,
			`"attempts":1,"failed_attempts":0`, `"failed_deliveries":0`},
		{200, `"success":"body.ok"`, `"error":"rule_success: the rule success is false","rule":"success"`,
			`"attempts":3,"failed_attempts":3`, `"failed_deliveries":1`},
		{422, `"give_up":"status == 422"`, `"error":"rule_give_up: the rule give_up is true","rule":"give_up"`,
			`"attempts":1,"failed_attempts":1`, `"failed_deliveries":1`},
		{200, `"give_up":"true"`, `"status":"succeeded","response_code":200,"error":null,"rule":null`,
			`"attempts":1,"failed_attempts":0`, `"failed_deliveries":0`},
	}
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		for _, c := range cases {
			path := "/api/webhooks/" + n.Subscribe(t, servertest.Respond(t, c.status, `{"ok":false}`), ","+c.rule).ID
			if test := n.Must(t, 200, "POST", path+"/test", "").Raw; !strings.Contains(test, c.log) {
				t.Errorf("%s: the test has %s", c.rule, test)
			}
			id := n.PublishOrder(t)
			waitToShow(t, n, path+"/stats", c.stats)
			waitToShow(t, n, path+"/logs?event_id="+id, c.log)
			waitToShow(t, n, path, c.shown)
		}
	})
}

func TestCircuitBreakerJudgesTheReceiverDespiteRules(t *testing.T) {
	cases := []struct {
		status     int
		rule, want string
	}{
		{503, `"success":"true"`, "breaker_open"},
		{429, `"success":"true"`, "breaker_open"},
		{500, `"give_up":"true"`, "breaker_open"},
		{409, `"success":"true"`, "active"},
		{200, `"success":"false","max_retries":1`, "failing"},
	}
	servertest.Run(t, func(t *testing.T) {
		c := servertest.GrowCluster(t, 1)
		var paths []string
		for _, x := range cases {
			paths = append(paths, "/api/webhooks/"+c.Node(0).Subscribe(t, servertest.Respond(t, x.status, ""), ","+x.rule).ID)
		}
		status := func(i int) any { return c.Node(0).Must(t, 200, "GET", paths[i], "").Object(t)["status"] }
		for range 40 {
			c.Node(0).PublishOrder(t)
			time.Sleep(time.Second)
		}
		for i, x := range cases {
			if got := status(i); got != x.want {
				t.Errorf("%+v: the webhook is %v", x, got)
			}
		}
		c.Node(0).Kill()
		c.Restart(0)
		time.Sleep(10 * time.Second)
		for i, x := range cases {
			if got := status(i); (got == "breaker_open") != (x.want == "breaker_open") {
				t.Errorf("%+v: after a restart, the webhook is %v", x, got)
			}
		}
	})
}

func TestRuleWaitsForASlowBody(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		rc := servertest.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.(http.Flusher).Flush()
			time.Sleep(3 * time.Second)
			_, _ = io.WriteString(w, `{"ok":true}`)
		}))
		if got := n.Try(t, n.Subscribe(t, rc.URL, `,"success":"body.ok"`).ID); got.Status != "succeeded" {
			t.Errorf("%+v", got)
		}
	})
}

func TestMethodAndRulesAreResetByNullOrAnEmptyText(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		path := "/api/webhooks/" + n.Subscribe(t, "https://a.example/", "").ID
		for _, empty := range []string{`null`, `""`} {
			w := n.Must(t, 200, "PATCH", path, `{"method":"PUT","success":"body.ok","give_up":"true"}`).Object(t)
			if w["method"] != "PUT" || w["success"] != "body.ok" || w["give_up"] != "true" {
				t.Errorf("got %v", w)
			}
			w = n.Must(t, 200, "PATCH", path, `{"method":`+empty+`,"success":`+empty+`,"give_up":`+empty+`}`).Object(t)
			if w["method"] != "POST" || w["success"] != nil || w["give_up"] != nil {
				t.Errorf("after %s: got %v", empty, w)
			}
		}
	})
}

func TestInvalidMethodAndRulesAreRefused(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		path := "/api/webhooks/" + n.Subscribe(t, "https://a.example/", "").ID
		for _, c := range []struct{ field, value, want string }{
			{"method", `"HEAD"`, "must be one of POST, PUT, PATCH, DELETE"},
			{"method", `"put"`, "must be one of POST, PUT, PATCH, DELETE"},
			{"success", `"data.ok"`, "use status, headers, text or body"},
			{"success", `true`, "string"},
			{"give_up", `"status"`, "add a comparison"},
		} {
			e := n.Must(t, 400, "PATCH", path, `{"`+c.field+`":`+c.value+`}`).Body.Error
			if e.Field != c.field || !strings.Contains(e.Message, c.want) {
				t.Errorf("%+v: got %+v", c, e)
			}
		}
	})
}

func TestCustomersCannotReadOrChangeRules(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		const settings = `,"customer":"green","success":"body.hidden","give_up":"body.hidden"`
		path := "/api/webhooks/" + n.Subscribe(t, servertest.Respond(t, 200, "{}"), settings).ID
		admin, customer := signIn(t, n)
		for _, shown := range []*servertest.Response{
			n.Must(t, 200, "PATCH", path, `{"method":"PUT","success":null,"give_up":""}`, customer),
			n.Must(t, 200, "POST", path+"/test", "", customer),
			n.Must(t, 200, "GET", path+"/logs", "", customer),
		} {
			if strings.Contains(shown.Raw, "hidden") {
				t.Error("a customer sees", shown.Raw)
			}
		}
		n.Must(t, 400, "PATCH", path, `{"success":"true"}`, customer)
		n.Must(t, 400, "PATCH", path, `{"give_up":"true"}`, customer)
		if kept := n.Must(t, 200, "GET", path, "", admin).Raw; strings.Count(kept, "hidden") != 2 {
			t.Error("the tenant sees", kept)
		}
	})
}
