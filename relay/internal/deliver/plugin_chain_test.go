package deliver

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
	"github.com/omnisales/edgerelay/sdk/webhook"
)

// script has made-up plugins by name, or by name and config. Each gets the body and returns its result.
type script map[string]func(in *relay.ChainInput, body []byte) relay.ChainResult

func (s script) Prepared(*relay.Plugin) bool { return true }

func (s script) Prepare(context.Context, *relay.Plugin) error { return nil }

func (s script) RunExclusive(_ context.Context, _ uint32, run func() error) error { return run() }

func (s script) Run(chain []relay.ResolvedPlugin, in *relay.ChainInput, out *relay.ChainResult) {
	*out = relay.ChainResult{Body: append(out.Body[:0], in.Body...), Reusable: true}
	for _, link := range chain {
		if link.Plugin == nil {
			out.Verdict = relay.ChainFail
			out.StoppedBy = link.Use.Name
			out.StopReason = "there is no such plugin"
			return
		}
		call := s[link.Plugin.Name+string(link.Use.Config)]
		if call == nil {
			call = s[link.Plugin.Name]
		}
		r := call(in, out.Body)
		out.Reusable = out.Reusable && r.Reusable
		step := relay.PluginStep{
			Name:     link.Plugin.Name,
			Version:  link.Plugin.Version,
			Decision: relay.DecisionUnchanged,
			Reason:   r.Reason,
		}
		if len(r.Steps) > 0 {
			step.Crashed, step.Logs, step.Fuel = r.Steps[0].Crashed, r.Steps[0].Logs, r.Steps[0].Fuel
			step.NodeFailed = r.Steps[0].NodeFailed
		}
		switch r.Verdict {
		case relay.ChainDrop:
			step.Decision = relay.DecisionDrop
		case relay.ChainFail:
			step.Decision = relay.DecisionError
		default:
			if r.Body != nil {
				step.Decision, out.Body = relay.DecisionOutput, append(out.Body[:0], r.Body...)
			}
			out.Headers = append(out.Headers, r.Headers...)
			out.ContentType, out.Method, out.Path = r.ContentType, r.Method, r.Path
			out.UsesAttemptAt = r.UsesAttemptAt
		}
		out.Steps = append(out.Steps, step)
		if out.Verdict = r.Verdict; out.Verdict != relay.ChainDeliver {
			out.StoppedBy = link.Plugin.Ref()
			out.StopReason = r.Reason
			return
		}
	}
}

func unchanged(*relay.ChainInput, []byte) relay.ChainResult { return relay.ChainResult{} }

func breaks(*relay.ChainInput, []byte) relay.ChainResult {
	return relay.ChainResult{Verdict: relay.ChainFail, Reason: "trapped", Steps: []relay.PluginStep{{Crashed: true}}}
}

// attach gives a webhook a plugin chain, which applies from the next revision on.
func (t *testNode) attach(w *relay.Webhook, names ...string) uint32 {
	return t.configure(w, "", names...)
}

func (t *testNode) configure(w *relay.Webhook, config string, names ...string) uint32 {
	chained := *t.Registry.Webhook(w.Ordinal)
	chained.Plugins, chained.Quarantined = nil, nil
	for _, name := range names {
		chained.Plugins = append(
			chained.Plugins,
			relay.ChainEntry{Name: name, Config: []byte(config), OnError: relay.OnErrorRetry},
		)
		if t.plugins[name] != nil {
			t.Registry.PutPlugin(&relay.Plugin{Tenant: 1, Name: name, Version: 1, FirstRevision: 1})
		}
	}
	chained.Revision = t.revisions.Add(1) + 1
	t.Registry.PutChain(&relay.Chain{Webhook: w.Ordinal, Revision: chained.Revision, Plugins: chained.Plugins})
	t.Registry.Put(&chained)
	return chained.Revision
}

// log returns a webhook's attempts, oldest first, and their captured details.
func (t *testNode) log(w *relay.Webhook) (all []relay.Attempt, details []*relay.AttemptDetails) {
	t.t.Helper()
	r := replicatest.Readers(t.Service.Partitions)[0]
	err := partitionstate.Attempts(r, w.Ordinal, 0, 0, func(a *relay.Attempt) bool {
		all = append(all, *a)
		return true
	})
	if err != nil {
		t.t.Fatal(err)
	}
	slices.Reverse(all)
	for i := range all {
		row, err := partitionstate.LoadDetails(r, all[i].LogIndex)
		v := &relay.AttemptDetails{}
		if err != nil || row != nil && json.Unmarshal(row, v) != nil {
			t.t.Fatalf("evidence %s: %v", row, err)
		}
		details = append(details, v)
	}
	return all, details
}

// The result of a chain shows at the receiver, in the state and in the attempt log.
func TestChainDecidesDelivery(t *testing.T) {
	const original = `,"event":"order.created","created_at":"2025-01-16T10:30:00Z","data":{"total":99.99}}`
	for _, c := range []struct {
		name    string
		chain   []string
		state   relay.State
		tried   int
		err     string // error of the last attempt
		body    string // end of the body that arrives
		headers map[string]string
		steps   string
	}{
		{
			name: "unchanged", chain: []string{"same"}, state: relay.Succeeded, tried: 1, body: original,
			headers: map[string]string{"X-Shop": "north", "X-Kind": "a"},
			steps:   "same unchanged",
		},
		{
			name: "another body", chain: []string{"same", "slack"}, state: relay.Succeeded, tried: 1,
			body: `{"text":"an order"}`,
			headers: map[string]string{
				"X-Shop": "south", "X-Kind": "a", "X-More": "1", "Content-Type": "text/plain",
				"User-Agent": "OmniSales-Webhook/1.0",
			},
			steps: "same unchanged, slack output",
		},
		{
			name: "each gets the output of the previous one", chain: []string{"slack", "wrap"}, state: relay.Succeeded,
			tried: 1, body: `[{"text":"an order"}]`, steps: "slack output, wrap output",
		},
		{
			name: "dropped", chain: []string{"drop", "slack"}, state: relay.Filtered, tried: 1,
			steps: "drop drop too small",
		},
		{
			name: "failed", chain: []string{"fail"}, state: relay.Dead, tried: 3, err: "plugin: fail@1: no rate",
			steps: "fail error no rate",
		},
		{
			name: "failed at first", chain: []string{"last"}, state: relay.Succeeded, tried: 3, body: original,
			steps: "last unchanged",
		},
		{
			name: "deleted", chain: []string{"gone"}, state: relay.Dead, tried: 3,
			err: "plugin: gone: there is no such plugin",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := newTestNode(t)
			s.plugins["same"] = unchanged
			s.plugins["slack"] = func(*relay.ChainInput, []byte) relay.ChainResult {
				return relay.ChainResult{
					Body:    []byte(`{"text":"an order"}`),
					Headers: [][2]string{{"x-shop", "south"}, {"X-More", "1"}, {"content-type", "text/plain"}},
				}
			}
			s.plugins["wrap"] = func(_ *relay.ChainInput, body []byte) relay.ChainResult {
				return relay.ChainResult{Body: fmt.Appendf(nil, "[%s]", body)}
			}
			s.plugins["drop"] = func(*relay.ChainInput, []byte) relay.ChainResult {
				return relay.ChainResult{Verdict: relay.ChainDrop, Reason: "too small"}
			}
			s.plugins["fail"] = func(*relay.ChainInput, []byte) relay.ChainResult {
				return relay.ChainResult{Verdict: relay.ChainFail, Reason: "no rate"}
			}
			s.plugins["last"] = func(in *relay.ChainInput, _ []byte) relay.ChainResult {
				if in.LastAttempt {
					return relay.ChainResult{}
				}
				return relay.ChainResult{Verdict: relay.ChainFail, Reason: "not yet"}
			}
			secret, err := webhook.ParseSecret(secretA)
			if err != nil {
				t.Fatal(err)
			}
			came := make(chan string, 10)
			rc := newReceiver(t, func(_ http.ResponseWriter, r *http.Request, body []byte, _ int) {
				v := webhook.Verifier{Secrets: []*webhook.Secret{secret}}
				if err := v.Verify(r.Header, body); err != nil {
					t.Error(err)
				}
				for name, want := range c.headers {
					if got := r.Header.Values(name); len(got) != 1 || got[0] != want {
						t.Errorf("%s is %q", name, got)
					}
				}
				came <- string(body)
			})
			w := s.subscribe(rc.URL, func(w *relay.Webhook) {
				w.Headers = map[string]relay.Sealed{"X-Shop": sealed("north"), "X-Kind": sealed("a")}
			})
			revision := s.attach(w, c.chain...)
			s.awaitState(s.publish(1, w)[0], c.state)
			got := ""
			if c.body != "" {
				got = <-came
			}
			if !strings.HasSuffix(got, c.body) || len(came) != 0 {
				t.Errorf("received %q and %d more", got, len(came))
			}
			attempts, details := s.log(w)
			if len(attempts) != c.tried {
				t.Fatalf("%d attempts", len(attempts))
			}
			for i, a := range attempts {
				if !a.HasDetails || details[i].Revision != revision ||
					(details[i].Remote != "") != (a.StatusCode == 200) {
					t.Errorf("attempt %d: %+v %+v", i+1, a, details[i])
				}
			}
			last := attempts[c.tried-1]
			if last.State != c.state || last.Error != c.err {
				t.Errorf("the last attempt: %+v", last)
			}
			var steps []string
			for _, step := range details[c.tried-1].Plugins {
				steps = append(steps, strings.TrimSpace(step.Name+" "+step.Decision+" "+step.Reason))
			}
			if got := strings.Join(steps, ", "); got != c.steps {
				t.Errorf("steps %q", got)
			}
		})
	}
}

// A result that does not depend on the webhook is computed once for all webhooks with the same chain, except for
// deliveries that start at the same time. Other results are computed for each webhook.
func TestChainResultIsReusedForSameChain(t *testing.T) {
	for _, c := range []struct {
		name          string
		shared, alike bool
		least, atMost int64
	}{{"shared", true, true, 1, 8}, {"the webhook's own", false, true, 32, 32}, {"other configs", true, false, 31, 32}} {
		t.Run(c.name, func(t *testing.T) {
			s := newTestNode(t)
			var calls atomic.Int64
			s.plugins["count"] = func(_ *relay.ChainInput, body []byte) relay.ChainResult {
				calls.Add(1)
				return relay.ChainResult{Body: fmt.Appendf(nil, "[%s]", body), Reusable: c.shared}
			}
			var wrong atomic.Int64
			rc := newReceiver(t, func(_ http.ResponseWriter, _ *http.Request, body []byte, _ int) {
				if !bytes.HasPrefix(body, []byte(`[{"id":"`)) || !bytes.HasSuffix(body, []byte("}]")) {
					wrong.Add(1)
				}
			})
			var webhooks []*relay.Webhook
			for i := range 32 {
				w := s.subscribe(rc.URL, nil)
				s.attach(w, "count")
				if !c.alike {
					chained := *s.Registry.Webhook(w.Ordinal)
					chained.Plugins = []relay.ChainEntry{
						{Name: "count", OnError: relay.OnErrorRetry, Config: fmt.Appendf(nil, `{"n":%d}`, i)},
					}
					s.Registry.PutChain(
						&relay.Chain{Webhook: w.Ordinal, Revision: s.revisions.Add(1) + 1, Plugins: chained.Plugins},
					)
				}
				webhooks = append(webhooks, w)
			}
			for _, id := range s.publish(1, webhooks...) { // afterwards the lanes count as quick
				s.eventually(func() bool {
					return !slices.ContainsFunc(
						s.states(id),
						func(d partitionstate.Delivery) bool { return d.State != relay.Succeeded },
					)
				})
			}
			before := calls.Load()
			id := s.publish(1, webhooks...)[0]
			s.eventually(func() bool {
				return !slices.ContainsFunc(
					s.states(id),
					func(d partitionstate.Delivery) bool { return d.State != relay.Succeeded },
				)
			})
			if n := calls.Load() - before; n < c.least || n > c.atMost {
				t.Errorf("%d calls for 32 webhooks", n)
			}
			if _, requests := rc.count(); requests != 64 || wrong.Load() > 0 {
				t.Errorf("%d requests, %d of them wrong", requests, wrong.Load())
			}
			s.eventually(func() bool { return s.engine.Stats().WindowBytes == 0 })
		})
	}
}

// Webhooks that reuse the results of others stay quick and don't wait for slow plugins.
func TestReusedResultKeepsLaneQuick(t *testing.T) {
	longtest.Skip(t)
	s := newTestNode(t)
	s.plugins["quick"] = func(*relay.ChainInput, []byte) relay.ChainResult {
		time.Sleep(200 * time.Microsecond) // the others start meanwhile
		return relay.ChainResult{Reusable: true}
	}
	release := make(chan struct{})
	defer close(release)
	s.plugins["hangs"] = func(*relay.ChainInput, []byte) relay.ChainResult { <-release; return relay.ChainResult{} }
	rc := newReceiver(t, nil)
	var webhooks []*relay.Webhook
	for range 32 {
		w := s.subscribe(rc.URL, nil)
		s.attach(w, "quick")
		webhooks = append(webhooks, w)
	}
	slow := s.subscribe(rc.URL, nil)
	s.attach(slow, "hangs")
	deliver := func() {
		id := s.publish(1, webhooks...)[0]
		s.eventually(func() bool {
			return !slices.ContainsFunc(s.states(id), func(d partitionstate.Delivery) bool { return d.State != relay.Succeeded })
		})
	}
	for range 20 {
		deliver()
	}
	s.publish(1, slow)
	s.eventually(func() bool { return s.engine.Stats().ChainsRunning == 1 })
	deliver()
}

// Every attempt uses the current chain, unless a replay or resend asks for that of the event's acceptance.
func TestAttemptUsesTheCurrentChain(t *testing.T) {
	s := newTestNode(t)
	for _, name := range []string{"old", "new"} {
		s.plugins[name] = func(*relay.ChainInput, []byte) relay.ChainResult {
			return relay.ChainResult{Body: []byte(`"` + name + `"`)}
		}
	}
	came := make(chan string, 10)
	changed := make(chan struct{})
	var status atomic.Int64
	status.Store(500)
	rc := newReceiver(t, func(w http.ResponseWriter, _ *http.Request, body []byte, _ int) {
		came <- string(body)
		<-changed
		w.WriteHeader(int(status.Load()))
	})
	webhook := s.subscribe(rc.URL, func(webhook *relay.Webhook) { webhook.MaxRetries = 2 })
	old := s.attach(webhook, "old")
	id := s.publish(1, webhook)[0]
	first := <-came
	now := s.attach(webhook, "new")
	close(changed)
	s.awaitState(id, relay.Dead)
	if second := <-came; first != `"old"` || second != `"new"` {
		t.Errorf("received %s, then %s", first, second)
	}
	failure := []string{relay.FailureID(1, "", id, webhook.Ordinal)}
	for _, c := range []struct {
		body string
		send func(asAccepted bool) (int, error)
	}{
		{`"new"`, func(as bool) (int, error) { return s.Service.Events.Replay(t.Context(), webhook, failure, as) }},
		{`"old"`, func(as bool) (int, error) { return s.Service.Events.Replay(t.Context(), webhook, failure, as) }},
		{`"new"`, func(as bool) (int, error) {
			return s.Service.Events.Resend(t.Context(), webhook, 0, 1, partitionstate.ResendOptions{AsAccepted: as})
		}},
		{`"old"`, func(as bool) (int, error) {
			return s.Service.Events.Resend(t.Context(), webhook, 0, 1, partitionstate.ResendOptions{AsAccepted: as})
		}},
	} {
		if n, err := c.send(c.body == `"old"`); n != 1 || err != nil {
			t.Fatalf("sent %d: %v", n, err)
		}
		for range 2 {
			if got := <-came; got != c.body {
				t.Errorf("received %s, want %s", got, c.body)
			}
		}
		s.awaitState(id, relay.Dead)
	}
	status.Store(200)
	if n, err := s.Service.Events.Replay(t.Context(), webhook, failure, false); n != 1 || err != nil {
		t.Fatalf("sent %d: %v", n, err)
	}
	s.awaitState(id, relay.Succeeded)
	attempts, details := s.log(webhook)
	want := []uint32{old, now, now, now, old, old, now, now, old, old, now}
	for i, v := range details {
		if v.Revision != want[i] || !attempts[i].HasDetails {
			t.Errorf("attempt %d used revision %d, want %d", i, v.Revision, want[i])
		}
	}
	ev, err := partitionstate.LoadEvent(replicatest.Readers(s.Service.Partitions)[0], 1)
	if err != nil {
		t.Fatal(err)
	}
	if r, err := s.engine.ReplayChain(t.Context(), webhook, ev, old, 0, false); err != nil || string(r.Body) != `"old"` {
		t.Errorf("replayed chain: %+v %v", r, err)
	}
}

func TestTestEventRunsChain(t *testing.T) {
	s := newTestNode(t)
	s.plugins["wrap"] = func(in *relay.ChainInput, body []byte) relay.ChainResult {
		if !in.LastAttempt {
			t.Error("LastAttempt is not set for a test event")
		}
		return relay.ChainResult{Body: fmt.Appendf(nil, "[%s]", body)}
	}
	s.plugins["drop"] = func(*relay.ChainInput, []byte) relay.ChainResult {
		return relay.ChainResult{Verdict: relay.ChainDrop, Reason: "no"}
	}
	s.plugins["fail"] = breaks
	var body atomic.Pointer[[]byte]
	rc := newReceiver(t, func(_ http.ResponseWriter, _ *http.Request, b []byte, _ int) { body.Store(&b) })
	w := s.subscribe(rc.URL, nil)
	test := func(name string) (*relay.Outcome, *relay.AttemptDetails) {
		s.attach(w, name)
		o, v, err := s.engine.Test(
			context.Background(),
			s.Registry.Webhook(w.Ordinal),
			"order.created",
			"evt_test_1",
			[]byte(`{}`),
		)
		if err != nil || o.Attempt != 1 || len(v.Plugins) != 1 {
			t.Fatalf("%+v %+v %v", o, v, err)
		}
		return o, v
	}
	if o, v := test("wrap"); o.State != relay.Succeeded || !bytes.Equal(v.TestBody, *body.Load()) ||
		v.TestBody[0] != '[' {
		t.Errorf("%+v %s", o, v.TestBody)
	}
	if o, v := test("drop"); o.State != relay.Filtered || o.Error != "" || v.Plugins[0].Reason != "no" {
		t.Errorf("%+v %+v", o, v)
	}
	if o, _ := test("fail"); o.State != relay.Dead || o.Error != "plugin: fail@1: trapped" {
		t.Errorf("%+v", o)
	}
	if _, n := rc.count(); n != 1 {
		t.Errorf("%d requests", n)
	}
}
