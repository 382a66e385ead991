package nodetest_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestEventsThatAFilterFailedOnCountUntilTheyAreSettled(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		rc := servertest.Receive(t, servertest.OK)
		path := "/api/webhooks/" + n.Subscribe(t, rc.URL, `,"filter":"data.total > 100"`).ID
		for _, total := range []string{`150`, `70`, `"150.00"`, `"160.00"`, `"5.00"`, `"free"`} {
			n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","data":{"total":`+total+`}}`)
		}
		wantAttention(t, n, concern.Attention{Webhooks: 1, Failed: 4})

		n.Must(t, 200, "PATCH", path, `{"filter":"double(data.total) > 50.0"}`)
		n = n.Restart()
		wantAttention(t, n, concern.Attention{Webhooks: 1, Failed: 4})

		// Two pass the corrected filter, one is rejected by it, and one fails again.
		for _, request := range [][2]string{{"/unsent/resend", ""}, {"/replay", `{"all":true}`}} {
			n.Must(t, 200, "POST", path+request[0], request[1])
			wantAttention(t, n, concern.Attention{Webhooks: 1, Failed: 1})
		}
		if got := len(rc.Wait(t, 3)); got != 3 {
			t.Errorf("%d events have arrived", got)
		}

		n.Must(t, 200, "POST", path+"/dismiss", `{"all":true}`)
		n.Must(t, 200, "PATCH", path, `{"name":"renamed"}`)
		wantAttention(t, n, concern.Attention{})
	})
}

func TestOnlyDropsByAFailingPluginAreFailures(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		r := newUnsentRig(t, servertest.Start(t), withDroppingPlugin, withFailingPlugin)
		id := r.PublishOrder(t)
		wantAttention(t, r.Node, concern.Attention{Webhooks: 1, Failed: 1})

		event := r.Must(t, 200, "GET", "/api/events/"+id, "").Raw
		if strings.Count(event, `"status":"dead","plugin_failed":true`) != 1 || !strings.Contains(event, `"filtered"`) {
			t.Error(event)
		}
	})
}

func TestFloodOfErrorsAtTheSenderIsNotBlamedOnTheReceiver(t *testing.T) {
	for name, settings := range map[string]string{"filter": withFailingFilter, "plugin": withFailingPlugin} {
		t.Run(name, func(t *testing.T) {
			servertest.Run(t, func(t *testing.T) {
				r := newUnsentRig(t, servertest.Start(t), settings)
				r.Must(t, 202, "POST", "/api/events/batch", servertest.Batch(300, func(int) string { return "" }))

				for range 2 {
					wantAttention(t, r.Node, concern.Attention{Webhooks: 1, Failed: 300})
					w := r.Must(t, 200, "GET", "/api/webhooks/"+r.webhooks[0], "").Object(t)
					state := w["state"].(map[string]any)["name"]
					if w["status"] != "active" || state != name+"_failing" {
						t.Errorf("the status is %v, and the state %v", w["status"], state)
					}
					r.Node = r.Restart()
				}
			})
		})
	}
}

func TestFailureOfAFilterQuotesNoValueAndIsErased(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		r := newUnsentRig(t, servertest.Start(t), `,"filter":"data.limits[data.shopper] > 1"`)
		r.Must(t, 202, "POST", "/api/events",
			`{"id":"e","event":"order.created","data":{"order_id":"4711","limits":{},"shopper":"ada"}}`)
		<-time.After(time.Second)

		path := "/api/webhooks/" + r.webhooks[0]
		quotes := func(page string) bool { return strings.Contains(r.Must(t, 200, "GET", page, "").Raw, "ada") }
		if failure := r.Must(t, 200, "GET", path+"/replay", "").Raw; strings.Count(failure, "ada") != 1 {
			t.Errorf("want the value in the payload, and not in the error: %s", failure)
		}

		dryRun := r.Must(t, 200, "POST", "/api/events/erase", `{"ref":"4711","dry_run":true}`).Raw
		if !strings.Contains(dryRun, r.webhooks[0]) {
			t.Errorf("the dry run doesn't name the webhook: %s", dryRun)
		}

		r.Must(t, 200, "DELETE", "/api/events/e/data", "")
		if quotes(path+"/logs") || quotes(path+"/replay") || quotes("/api/events/e") {
			t.Error("the value is still shown")
		}
		wantAttention(t, r.Node, concern.Attention{Webhooks: 1}) // the filter has let no event pass
	})
}

func TestOnlyTheTenantGetsAnEventPastAFailingFilter(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		flags := append([]string{"--admin-key-file", servertest.AdminKeyFile(t)}, servertest.AllowLoopback...)
		n := servertest.Start(t, flags...)
		rc := servertest.Receive(t, servertest.OK)
		webhook := fmt.Sprintf(`{"name":"w","url":%q,"events":["order.*"],"customer":"c","filter":"data.public"}`, rc.URL)
		path := "/api/webhooks/" + n.Must(t, 201, "POST", "/api/webhooks", webhook, asOperator).Object(t)["id"].(string)
		link := n.Must(t, 201, "POST", "/api/portal-links", `{"customer":"c"}`, asOperator).Object(t)
		_, key, _ := strings.Cut(link["url"].(string), "#")
		asCustomer := "Authorization: Bearer " + key

		const event = `{"id":%q,"event":"order.created","customer":"c","ordering_key":"of-%[1]s","data":{%s}}`
		n.Must(t, 202, "POST", "/api/events", fmt.Sprintf(event, "good", `"public":true`), asOperator)
		n.Must(t, 202, "POST", "/api/events", fmt.Sprintf(event, "e", `"margin":"confidential"`), asOperator)
		rc.Wait(t, 1)
		<-time.After(time.Second)
		n = n.Restart(flags...)

		for _, request := range [][2]string{
			{"/resend", `{"event_id":"e"}`}, {"/resend", `{"since":1,"missing":true}`}, {"/replay", `{"all":true}`},
		} {
			n.Must(t, 200, "POST", path+request[0], request[1], asCustomer)
			wantAttention(t, n, concern.Attention{Webhooks: 1, Failed: 1}, asOperator)
		}
		n.Must(t, 409, "POST", path+"/dismiss", `{"all":true}`, asCustomer)
		for _, page := range []string{"/api/events", path, path + "/logs", path + "/replay"} {
			text := n.Must(t, 200, "GET", page, "", asCustomer).Raw
			if strings.Contains(text, "confidential") || strings.Contains(text, "data.public") ||
				strings.Contains(text, "of-e") {
				t.Errorf("the customer sees %s", text)
			}
		}

		n.Must(t, 200, "POST", path+"/resend", `{"event_id":"e"}`, asOperator)
		rc.Wait(t, 2)
		wantAttention(t, n, concern.Attention{}, asOperator)
	})
}

func TestSavingAFilterWarnsOfEachRecentEventThatItFailsOn(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		path := "/api/webhooks/" + n.Subscribe(t, servertest.Respond(t, 200, ""), "").ID
		n.Must(t, 202, "POST", "/api/events", `{"id":"odd","event":"order.created","data":{}}`)
		n.PublishOrder(t)

		const warning = "filter fails on 1 of 2 recent events, so events like them will fail, such as odd"
		for filter, warns := range map[string]bool{"data.total > 1": true, "has(data.total) && data.total > 1": false} {
			saved := n.Must(t, 200, "PATCH", path, `{"filter":"`+filter+`"}`).Raw
			if strings.Contains(saved, warning) != warns {
				t.Errorf("%s: %s", filter, saved)
			}
		}
	})
}

// At two requests a second, the flood would take 300 s.
func checkFloodUsesNoRateLimit(t *testing.T, api servertest.API, settings string) {
	api.Pushed(t, "probe", "probe")
	rc := servertest.Receive(t, servertest.OK)
	path := "/api/webhooks/" + api.Subscribe(t, rc.URL, `,"rate_limit":{"per_second":2,"burst":1}`+settings).ID

	ownKey := func(i int) string { return fmt.Sprintf(`,"ordering_key":"%d"`, i) }
	api.Must(t, 202, "POST", "/api/events/batch", servertest.Batch(600, ownKey))
	<-time.After(15 * time.Second)

	var stats struct{ Pending int }
	api.Must(t, 200, "GET", path+"/stats", "").Into(t, &stats)
	if stats.Pending > 0 {
		t.Fatalf("%d events wait for the rate limit, although they need no request", stats.Pending)
	}

	api.Must(t, 200, "PATCH", path, `{"filter":"true","plugins":[]}`, servertest.Confirmed)
	start := time.Now()
	api.Must(t, 202, "POST", "/api/events/batch", servertest.Batch(11, ownKey))
	rc.Wait(t, 11)
	if took := time.Since(start); took < 5*time.Second {
		t.Errorf("11 requests took only %s", took)
	}
}

func TestEventsThatNeedNoRequestUseNoRateLimit(t *testing.T) {
	for name, settings := range map[string]string{
		"failing filter":  withFailingFilter,
		"failing plugin":  withFailingPlugin,
		"dropping plugin": withDroppingPlugin,
	} {
		t.Run(name, func(t *testing.T) {
			servertest.Run(t, func(t *testing.T) { checkFloodUsesNoRateLimit(t, servertest.Start(t).API, settings) })
		})
	}

	t.Run("grown cluster", func(t *testing.T) {
		servertest.Run(t, func(t *testing.T) {
			checkFloodUsesNoRateLimit(t, servertest.GrowCluster(t, 5).APIs()[0], withFailingFilter)
		})
	})
}

func TestBatchOfOnlyFailedEventsUsesNoRateLimit(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		settings := `,"rate_limit":{"per_second":0.1,"burst":1},"batch":{"max_wait_ms":10}`
		r := newUnsentRig(t, servertest.Start(t), withFailingFilter+settings)
		r.PublishOrder(t)
		<-time.After(time.Second)

		start := time.Now()
		r.Must(t, 202, "POST", "/api/events", `{"event":"order.created","data":{"absent":2}}`)
		r.receiver.Wait(t, 1)
		if took := time.Since(start); took > time.Second {
			t.Errorf("the good event has waited for %s", took)
		}
	})
}
