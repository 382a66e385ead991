package nodetest_test

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/client"
)

// threeAttempts is ample time for the default schedule, and less than the wait for the first resend.
const threeAttempts = 10 * time.Second

func (m *marketplace) failures(t *testing.T, api servertest.API) (all []client.Failure) {
	t.Helper()
	api.Must(t, 200, "GET", m.path+"/replay", "").Into(t, &all)
	return all
}

func (m *marketplace) wantRequests(t *testing.T, when string, want int) {
	t.Helper()
	if got, _ := m.received(); got != want {
		t.Errorf("%s: %d requests, want %d", when, got, want)
	}
}

// inAnOutage runs a test after the first of two events of a key has used up its attempts.
func inAnOutage(t *testing.T, test func(t *testing.T, node *servertest.Node, m *marketplace, failure client.Failure)) {
	servertest.Run(t, func(t *testing.T) {
		node := servertest.Start(t)
		m := newMarketplace(t, node.API, "")
		m.respond(404)
		publishUpdates(t, node.API, history(refunded, refunded)...)
		<-time.After(threeAttempts)

		m.wantRequests(t, "after the schedule", 3)
		listed := m.failures(t, node.API)
		if len(listed) != 1 || listed[0].Status != "dead" || !listed[0].WillResend || listed[0].Attempts != 3 {
			t.Fatalf("the failures are %+v", listed)
		}
		test(t, node, m, listed[0])
	})
}

func TestFailuresOfAnOutageArriveWithoutANewEvent(t *testing.T) {
	for _, status := range []int{301, 401, 403, 404, 410, 500, 502} {
		t.Run(fmt.Sprint(status), func(t *testing.T) {
			servertest.Run(t, func(t *testing.T) {
				node := servertest.Start(t)
				api := node.API
				m := newMarketplace(t, api, "")
				m.respond(status)
				publishUpdates(t, api, rounds(2, 4)...)
				<-time.After(20 * time.Second)
				m.wantRequests(t, "in the outage", 12)

				m.respond(200)
				<-time.After(20 * time.Second)
				m.wantNewest(t, 2, 4, 12+8)
				if stats := m.drain(t, api); stats.Succeeded != 8 || stats.Failed != 0 {
					t.Errorf("the statistics are %+v", stats)
				}

				<-time.After(time.Minute)
				wantAttention(t, node, concern.Attention{})
			})
		})
	}
}

func TestOneFailureAtATimeIsTriedLessAndLessOften(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		api := servertest.Start(t).API
		m := newMarketplace(t, api, "")
		m.respond(502)
		publishUpdates(t, api, rounds(1, 3)...)

		began := time.Now()
		for _, step := range []struct{ second, probes int }{{30, 0}, {40, 1}, {70, 1}, {90, 2}, {140, 2}, {160, 3}} {
			<-time.After(time.Until(began.Add(time.Duration(step.second) * time.Second)))
			m.wantRequests(t, fmt.Sprint("after ", step.second, " s"), 9+step.probes)
		}
	})
}

func TestBadEventsAndGiveUpRulesAreFinal(t *testing.T) {
	for name, c := range map[string]struct {
		settings         string
		status, requests int
	}{
		"bad event":      {"", 422, 3},
		"give_up":        {`,"give_up":"status == 404"`, 404, 1},
		"no auto_replay": {`,"auto_replay":false`, 503, 3},
	} {
		t.Run(name, func(t *testing.T) {
			servertest.Run(t, func(t *testing.T) {
				api := servertest.Start(t).API
				m := newMarketplace(t, api, c.settings)
				m.respond(c.status)
				publishUpdates(t, api, history(refunded)...)
				<-time.After(2 * time.Minute)

				m.wantRequests(t, "in the end", c.requests)
				if listed := m.failures(t, api); len(listed) != 1 || listed[0].WillResend {
					t.Errorf("the failures are %+v", listed)
				}
			})
		})
	}
}

func TestReplayByHandKeepsTheOrderOfAFailureThatWillBeResent(t *testing.T) {
	for name, wait := range map[string]time.Duration{"before the first probe": 0, "between probes": 90 * time.Second} {
		t.Run(name, func(t *testing.T) {
			inAnOutage(t, func(t *testing.T, node *servertest.Node, m *marketplace, failure client.Failure) {
				<-time.After(wait)
				m.respond(200)
				node.Must(t, 200, "POST", m.path+"/replay", `{"failure_id":"`+failure.ID+`"}`)
				<-time.After(time.Second)
				m.want(t, 1, 2)

				<-time.After(5 * time.Minute)
				m.want(t, 1, 2)
				wantAttention(t, node, concern.Attention{})
			})
		})
	}
}

func TestReplayByHandSendsTheEventAfterAnAutomaticResend(t *testing.T) {
	inAnOutage(t, func(t *testing.T, node *servertest.Node, m *marketplace, failure client.Failure) {
		m.respond(200)
		<-time.After(time.Minute)
		m.want(t, 1, 2)

		var answer struct{ Replayed int }
		node.Must(t, 200, "POST", m.path+"/replay", `{"failure_id":"`+failure.ID+`"}`).Into(t, &answer)
		if stats := m.drain(t, node.API); answer.Replayed != 1 || stats.Succeeded != 2 {
			t.Errorf("replayed %d, and the statistics are %+v", answer.Replayed, stats)
		}
		m.want(t, 1, 2, 1)
	})
}

func TestSuccessfulTestEventStartsTheResends(t *testing.T) {
	inAnOutage(t, func(t *testing.T, node *servertest.Node, m *marketplace, _ client.Failure) {
		var attempts []client.Attempt
		node.Must(t, 200, "GET", m.path+"/logs", "").Into(t, &attempts)
		if last := attempts[0]; !last.WillResend || !last.NextAttemptAt.IsZero() || attempts[1].WillResend {
			t.Errorf("the attempts are %+v", attempts)
		}

		<-time.After(3 * time.Minute)
		m.respond(200)
		node.Try(t, strings.TrimPrefix(m.path, "/api/webhooks/"))
		<-time.After(2 * time.Second)
		m.want(t, 1, 2)
	})
}

func TestEndingAResendFreesItsOrderingKey(t *testing.T) {
	for name, c := range map[string]struct{ method, path, body string }{
		"dismiss":        {"POST", "{webhook}/dismiss", `{"all":true}`},
		"give up":        {"POST", "{webhook}/give-up", `{"event_id":"a-1"}`},
		"no auto_replay": {"PATCH", "{webhook}", `{"auto_replay":false}`},
		"erase":          {"DELETE", "/api/events/a-1/data", ""},
	} {
		t.Run(name, func(t *testing.T) {
			inAnOutage(t, func(t *testing.T, node *servertest.Node, m *marketplace, _ client.Failure) {
				<-time.After(30 * time.Second) // it waits in memory for the second probe
				m.respond(200)
				node.Must(t, 200, c.method, strings.Replace(c.path, "{webhook}", m.path, 1), c.body)
				<-time.After(time.Minute)

				m.want(t, 2)
				if slices.ContainsFunc(m.failures(t, node.API), func(f client.Failure) bool { return f.WillResend }) {
					t.Error("the failure will still be resent")
				}
				if stats := m.drain(t, node.API); stats.Succeeded != 1 {
					t.Errorf("the statistics are %+v", stats)
				}
			})
		})
	}
}

func TestFailureIsResentAfterARestartAndAPause(t *testing.T) {
	inAnOutage(t, func(t *testing.T, node *servertest.Node, m *marketplace, _ client.Failure) {
		node = node.Restart()
		<-time.After(40 * time.Second)
		node.Must(t, 200, "PATCH", m.path, `{"paused":true}`)
		m.respond(200)
		<-time.After(2 * time.Minute)
		m.want(t)

		m.drain(t, node.API)
		m.want(t, 1, 2)
	})
}

// publishWithABadEvent publishes an event that gets a status for some time, another with its key, and then others at an
// interval for half an hour. It returns how many of these there are.
func publishWithABadEvent(t *testing.T, api servertest.API, c badEventCase) (m *marketplace, others int) {
	began := time.Now()
	receiver := servertest.Receive(t, func(r *http.Request) int {
		if r.Header.Get("webhook-id") == "bad" && (c.lasts == 0 || time.Since(began) < c.lasts) {
			return c.status
		}
		return 200
	})
	m = &marketplace{path: "/api/webhooks/" + api.Subscribe(t, receiver.URL, "").ID}

	key := ""
	if c.key != "" {
		key = fmt.Sprintf(`,"ordering_key":%q`, c.key)
	}
	api.Must(t, 202, "POST", "/api/events", `{"id":"bad","event":"order.created","data":{}`+key+`}`)
	api.Must(t, 202, "POST", "/api/events", `{"id":"next","event":"order.created","data":{}`+key+`}`)

	for ; time.Since(began) < 30*time.Minute; others++ {
		<-time.After(cmp.Or(c.interval, 15*time.Second))
		api.PublishOrder(t)
	}
	return m, others
}

type badEventCase struct {
	key             string
	status          int
	lasts, interval time.Duration // 0: forever, and the usual interval
}

func TestEventThatAloneKeepsFailing(t *testing.T) {
	for name, c := range map[string]struct {
		badEventCase
		mostRequests int
		willResend   bool
	}{
		"is gone":                         {badEventCase{key: "a", status: 410}, 5, false},
		"is gone without a key":           {badEventCase{status: 410}, 5, false},
		"frees its ordering key":          {badEventCase{key: "a", status: 500}, 8, false},
		"frees it with little other work": {badEventCase{key: "a", status: 500, interval: 70 * time.Second}, 10, false},
		"is resent less often":            {badEventCase{status: 500}, 8, true},
	} {
		t.Run(name, func(t *testing.T) {
			servertest.Run(t, func(t *testing.T) {
				api := servertest.Start(t).API
				m, others := publishWithABadEvent(t, api, c.badEventCase)

				stats := m.drain(t, api)
				if requests := stats.Attempts - stats.Succeeded; stats.Succeeded != others+1 || requests > c.mostRequests {
					t.Errorf("the statistics are %+v", stats)
				}
				if listed := m.failures(t, api); len(listed) != 1 || listed[0].WillResend != c.willResend {
					t.Errorf("the failures are %+v", listed)
				}
			})
		})
	}
}

func TestEventArrivesAfterAPartOfItsReceiverWasDown(t *testing.T) {
	for name, c := range map[string]badEventCase{
		"with 500": {key: "a", status: 500, lasts: 12 * time.Minute},
		"with 503": {key: "a", status: 503, lasts: 19 * time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			servertest.Run(t, func(t *testing.T) {
				api := servertest.Start(t).API
				m, others := publishWithABadEvent(t, api, c)

				if stats := m.drain(t, api); stats.Succeeded != others+2 || stats.Failed != 0 {
					t.Errorf("the statistics are %+v", stats)
				}
			})
		})
	}
}

func TestRestartDoesNotMakeAnOutageOf410Final(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		node := servertest.Start(t)
		m := newMarketplace(t, node.API, "")
		m.respond(410)
		publishUpdates(t, node.API, history(refunded, refunded)...)
		for _, wait := range []time.Duration{2 * time.Second, 20 * time.Second, 30 * time.Second, 30 * time.Second} {
			<-time.After(wait)
			node = node.Restart()
		}

		m.respond(200)
		<-time.After(time.Minute)
		m.want(t, 1, 2)
	})
}

func TestDeadReceiverGetsFewRequestsAndRaisesTheAlarm(t *testing.T) {
	longtest.Skip(t)
	servertest.Run(t, func(t *testing.T) {
		node := servertest.Start(t)
		m := newMarketplace(t, node.API, "")
		m.respond(410)
		for hour := range 3 {
			var updates []update
			for n := range 1000 {
				updates = append(updates, update{Type: refunded, Key: fmt.Sprint(hour, "-", n)})
			}
			publishUpdates(t, node.API, updates...)
			<-time.After(time.Hour)
		}

		before, _ := m.received()
		publishUpdates(t, node.API, rounds(1, 1000)...)
		<-time.After(3 * time.Hour)
		if after, _ := m.received(); after-before < 17 || after-before > 19 {
			t.Errorf("%d requests in three hours, want one in ten minutes", after-before)
		}

		var webhook client.Webhook
		node.Must(t, 200, "GET", m.path, "").Into(t, &webhook)
		if problems := node.Must(t, 200, "GET", "/api/attention", ""); !webhook.IsActive ||
			!strings.Contains(string(problems.Raw), "receiver_down") {
			t.Errorf("the webhook is %s, and the problems are %s", webhook.Status, problems.Raw)
		}

		m.respond(200)
		<-time.After(11 * time.Minute)
		if stats := m.drain(t, node.API); stats.Succeeded != 4000 || stats.Failed != 0 {
			t.Errorf("the statistics are %+v", stats)
		}
	})
}

func TestResendsEndWithTheRetention(t *testing.T) {
	longtest.Skip(t)
	servertest.Run(t, func(t *testing.T) {
		api := servertest.Start(t, "--retention", "1h").API
		m := newMarketplace(t, api, "")
		m.respond(502)
		publishUpdates(t, api, history(refunded)...)
		<-time.After(3 * time.Hour)

		before, _ := m.received()
		m.respond(200)
		publishUpdates(t, api, update{Type: refunded, Key: "a", N: 2})
		<-time.After(15 * time.Minute)
		m.want(t, 2)
		m.wantRequests(t, "after the retention", before+1)
	})
}
