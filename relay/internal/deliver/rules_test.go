package deliver

import (
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/health"
	"github.com/omnisales/edgerelay/relay/internal/deliver/sender"
	"github.com/omnisales/edgerelay/relay/internal/deliver/wire"
)

func TestEffectsOfRules(t *testing.T) {
	const gaveUp = "rule_give_up: the rule give_up is true"
	const notJSON = " failed: body is null, because the response is not JSON"
	for _, c := range []struct {
		success, giveUp string
		status          int
		want            effects
		err             string
	}{
		{"status == 409", "true", 409, effects{succeeds: true}, ""},
		{"status == 410", "", 410, effects{succeeds: true}, ""},
		{"true", "", 429, effects{succeeds: true, slows: true, pauses: true}, ""},
		{"", "true", 200, effects{succeeds: true}, ""},
		{"status == 201", "", 200, effects{replays: true}, "rule_success: the rule success is false"},
		{"body.ok", "", 200, effects{replays: true}, "rule_success: the rule success" + notJSON},
		{"false", "", 500, effects{replays: true}, "status_500: the rule success is false"},
		{"false", "true", 200, effects{}, gaveUp + "; the rule success is false"},
		{"", "true", 410, effects{}, gaveUp},
		{"", "true", 503, effects{slows: true, pauses: true}, gaveUp},
		{"", "false", 500, effects{replays: true}, "status_500"},
		{"", "body.fatal", 500, effects{replays: true}, "status_500: the rule give_up" + notJSON},
		{"true", "true", 0, effects{replays: true, outage: true}, "timeout: late"},
	} {
		w, client := httpWebhook(), fixedClient{status: c.status}
		w.Success, w.GiveUp = c.success, c.giveUp
		if c.status == 0 {
			client.err = wire.NewError(relay.AttemptTimeout, "late")
		}
		if got, o := effectsOf(t, w, sender.Preparer{Client: client}); got != c.want || o.Error != c.err {
			t.Errorf("%+v: got %+v and the error %q", c, got, o.Error)
		}
	}
}

func TestGiveUpEndsTheRetriesOfA2xxThatSuccessRejects(t *testing.T) {
	s := newTestNode(t)
	var came atomic.Int32
	rc := newReceiver(t, func(w http.ResponseWriter, _ *http.Request, _ []byte, _ int) {
		if came.Add(1) == 1 {
			_, _ = io.WriteString(w, `{"ok": false, "error": "busy"}`)
		} else {
			_, _ = io.WriteString(w, `{"ok": false, "error": "invalid"}`)
		}
	})
	webhook := s.subscribe(rc.URL, func(w *relay.Webhook) {
		w.Success, w.GiveUp, w.MaxRetries, w.Retry = "body.ok", `body.error == "invalid"`, 5, relay.Retry{Multiplier: 1}
	})
	if d := s.awaitState(s.publish(1, webhook)[0], relay.Dead); d.Attempts != 2 {
		t.Errorf("%d attempts, want 2", d.Attempts)
	}
}

func TestRuleFailsOnABodyThatIsNotWhole(t *testing.T) {
	for want, answer := range map[string]func(http.ResponseWriter){
		"too long": func(w http.ResponseWriter) {
			_, _ = io.WriteString(w, `{"pad":"`+strings.Repeat("x", wire.MaxText)+`","error":1}`)
		},
		"incomplete": func(w http.ResponseWriter) {
			w.Header().Set("Content-Length", "100")
			_, _ = io.WriteString(w, `{"err`)
		},
	} {
		s := newTestNode(t)
		rc := newReceiver(t, func(w http.ResponseWriter, _ *http.Request, _ []byte, _ int) { answer(w) })
		webhook := s.subscribe(rc.URL, func(w *relay.Webhook) { w.Success, w.MaxRetries = "!has(body.error)", 1 })
		s.awaitState(s.publish(1, webhook)[0], relay.Dead)
		if got := s.failures(webhook)[0].Error; !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestWebhookWhoseRuleRejectsEvery2xxIsFailingWithAClosedBreaker(t *testing.T) {
	s := newTestNode(t)
	rc := newReceiver(t, func(http.ResponseWriter, *http.Request, []byte, int) {})
	webhook := s.subscribe(rc.URL, func(w *relay.Webhook) { w.Success, w.MaxRetries = "false", 1 })
	s.publish(health.FailingAttempts, webhook)
	s.eventually(func() bool { return len(s.failures(webhook)) == health.FailingAttempts })
	s.clockOffset.Store(int64(health.FailingFor))
	s.awaitState(s.publish(1, webhook)[0], relay.Dead)
	if got := s.engine.Quotas.Health(webhook.Ordinal).Status; got != "failing" {
		t.Errorf("the status is %q", got)
	}
}

func TestOnlyCostlyRulesWaitForASlot(t *testing.T) {
	s := newTestNode(t)
	rc := newReceiver(t, func(w http.ResponseWriter, _ *http.Request, _ []byte, _ int) {
		_, _ = io.WriteString(w, "["+strings.Repeat("1,", 2000)+"1]")
	})
	cheap := s.subscribe(rc.URL, func(w *relay.Webhook) { w.Success = "body[0] == 1" })
	costly := s.subscribe(rc.URL, func(w *relay.Webhook) { w.Success = "body.all(x, x == 1)" })
	slots := &s.engine.costlyRules
	for range cap(slots.taken) {
		slots.taken <- struct{}{}
	}
	s.awaitState(s.publish(1, costly)[0], relay.Succeeded) // its cost is not known yet
	waiting := s.publish(1, costly)[0]
	s.eventually(func() bool { _, waits := slots.tenants.Load(costly.Tenant); return waits })
	for _, id := range s.publish(2, cheap) {
		s.awaitState(id, relay.Succeeded)
	}
	if s.states(waiting)[0].State == relay.Succeeded {
		t.Error("the costly rule ran without a slot")
	}
	<-slots.taken
	s.awaitState(waiting, relay.Succeeded)
}
