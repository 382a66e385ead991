package attention

import (
	"encoding/json"
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/api/webtest"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
)

// declaredWaits returns the constants of the type relay.Wait. The engine can't hold back a delivery without one.
func declaredWaits(t *testing.T) (all []relay.Wait) {
	paths, err := filepath.Glob("../../*.go")
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range paths {
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for node := range ast.Preorder(file) {
			if spec, ok := node.(*ast.ValueSpec); ok && strings.HasPrefix(spec.Names[0].Name, "Wait") {
				value, _ := strconv.Unquote(spec.Values[0].(*ast.BasicLit).Value)
				all = append(all, relay.Wait(value))
			}
		}
	}
	return all
}

const (
	stateBegan = 1_700_000_000_000 // 22:13:20
	stateEnds  = stateBegan + 1_800_000
)

// stateCase changes a healthy webhook with the ordinal 0, or what is known about it.
type stateCase func(*relay.Webhook, *Facts)

func withHealth(h relay.DeliveryHealth) stateCase {
	return func(_ *relay.Webhook, f *Facts) { f.health = map[uint32]relay.DeliveryHealth{0: h} }
}

func withObstacle(o relay.Obstacle) stateCase {
	return func(_ *relay.Webhook, f *Facts) { f.obstacles = map[uint32][]relay.Obstacle{0: {o}} }
}

func withStreaks(s concern.Streaks, n relay.DeliveryCounts) stateCase {
	return func(_ *relay.Webhook, f *Facts) {
		f.streaks, f.Counts = map[uint32]concern.Streaks{0: s}, map[uint32]relay.DeliveryCounts{0: n}
	}
}

func withFailures(n int, err string, counts relay.DeliveryCounts) stateCase {
	attempts := concern.Streak{N: n, First: stateBegan, Error: err, Dead: counts.Failed > 0}
	return withStreaks(concern.Streaks{Attempts: attempts, SucceededAt: 1}, counts)
}

func stateWith(r *web.Request, changes ...stateCase) (relay.Wait, ShownState) {
	w, f := webtest.NewWebhook(), &Facts{now: stateBegan, effective: registry.New().Effective}
	for _, change := range changes {
		change(w, f)
	}
	c := f.StateOf(w)
	return c.Wait, c.ShownTo(&r.Principal)
}

func TestEveryReasonToWaitHasAStateAndASentence(t *testing.T) {
	examples := map[relay.Wait]struct {
		change   stateCase
		severity concern.Severity
		reason   string
	}{
		relay.WaitSwitchedOff: {func(w *relay.Webhook, _ *Facts) { w.Active = false }, "notice", "is switched off."},
		relay.WaitPluginStopped: {func(w *relay.Webhook, _ *Facts) {
			w.Quarantined = []relay.Quarantine{{Name: "redact", Version: 2, Reason: "wasm trap"}}
		}, "problem", "redact@2 was stopped"},
		relay.WaitLogin: {func(w *relay.Webhook, _ *Facts) {
			w.Auth = &relay.Auth{Login: &relay.Login{ID: "l", RefusedAt: stateBegan}}
		}, "problem", "needs a new login."},
		relay.WaitPaused:        {func(w *relay.Webhook, _ *Facts) { w.Paused = true }, "notice", "is paused."},
		relay.WaitAllPaused:     {func(_ *relay.Webhook, f *Facts) { f.pauses = &relay.Pauses{Since: stateBegan} }, "notice", "paused since 2023-11-14T22:13:20Z."},
		relay.WaitOnHold:        {withHealth(relay.DeliveryHealth{Status: "breaker_open", NextAt: stateEnds}), "problem", "Next attempt at 2023-11-14T22:43:20Z."},
		relay.WaitRetryAfter:    {withHealth(relay.DeliveryHealth{Asked: true, NextAt: stateEnds}), "problem", "Deliveries wait until 2023-11-14T22:43:20Z, as the receiver asked."},
		relay.WaitPluginFailing: {withFailures(3, "plugin: redact@2", relay.DeliveryCounts{Pending: 3}), "problem", "redact@2 has failed on every call"},
		relay.WaitFailing:       {withFailures(1, "status_422", relay.DeliveryCounts{Failed: 1}), "problem", "has failed with HTTP 422."},
		relay.WaitKeyBlocked:    {withObstacle(relay.Obstacle{Wait: relay.WaitKeyBlocked, EventID: "e", OrderingKey: "k"}), "problem", "blocks the ordering key k."},
		relay.WaitFilterFailing: {withStreaks(concern.Streaks{Filter: concern.Streak{N: 1}}, relay.DeliveryCounts{}), "problem", "The filter fails"},
		relay.WaitOwner:         {withObstacle(relay.Obstacle{Wait: relay.WaitOwner, Node: "a", Owner: "b"}), "notice", "a can't reach b"},
		relay.WaitLeader:        {withStreaks(concern.Streaks{Leaderless: true}, relay.DeliveryCounts{Pending: 1}), "notice", "wait for a node"},
		relay.WaitRetry:         {withFailures(1, "token: https://id.example answered 401", relay.DeliveryCounts{Pending: 1}), "notice", "there is no access token"},
		relay.WaitLimit:         {withObstacle(relay.Obstacle{Wait: relay.WaitLimit, Limit: relay.LimitHost}), "notice", "--max-in-flight-per-host."},
		relay.WaitSlowReceiver:  {withObstacle(relay.Obstacle{Wait: relay.WaitSlowReceiver}), "notice", "slow or overloaded."},
		relay.WaitSlowPlugins:   {withObstacle(relay.Obstacle{Wait: relay.WaitSlowPlugins}), "notice", "their plugins"},
		relay.WaitBatch:         {withObstacle(relay.Obstacle{Wait: relay.WaitBatch, Until: stateEnds}), "ok", "to fill, until 2023-11-14T22:43:20Z"},
		relay.WaitTurn:          {func(*relay.Webhook, *Facts) {}, "ok", ""},
	}
	admin, customer := webtest.NewRequest(t), webtest.NewRequest(t)
	admin.Principal.Role, customer.Principal.Customer = relay.RoleAdmin, "cus_1"
	waits := declaredWaits(t)
	if len(waits) != len(stateKinds) {
		t.Errorf("there are %d reasons to wait, and %d states", len(waits), len(stateKinds))
	}
	for _, wait := range waits {
		example, ok := examples[wait]
		if !ok || kindOf(wait) == nil {
			t.Errorf("%s needs an entry in stateKinds and an example here", wait)
			continue
		}
		got, s := stateWith(admin, example.change)
		if got != wait || s.Label == "" || s.Severity != example.severity ||
			wait != relay.WaitTurn && (!strings.Contains(s.Reason, example.reason)) {
			t.Errorf("%s: got %s, %s", wait, got, asText(s))
		}
		if (s.Severity == concern.SeverityProblem) != (kindOf(wait).problem != "" && wait != relay.WaitLimit) {
			t.Errorf("%s: the list of problems disagrees with the severity %s", wait, s.Severity)
		}
		if !slices.Contains(Summaries, s.Summary) || (s.Summary == summaryActive) != (s.Severity == concern.SeverityOK) {
			t.Errorf("%s: the summary is %q", wait, s.Summary)
		}
		if s.Severity == concern.SeverityProblem && kindOf(wait).brief == "" {
			t.Errorf("%s needs a brief reason", wait)
		}
		_, s = stateWith(customer, example.change)
		for _, internal := range []string{"plugin", "redact", "filter", "--", "node", "cluster", "tenant", "administrator"} {
			if text := asText(s); s.Severity != example.severity || strings.Contains(strings.ToLower(text), internal) {
				t.Errorf("%s: a customer sees %s", wait, text)
			}
		}
	}
}

func asText(s ShownState) string {
	text, _ := json.Marshal(s)
	return string(text)
}

func withPending(n int) stateCase {
	return withStreaks(concern.Streaks{}, relay.DeliveryCounts{Pending: n})
}

func TestHoldNamesNoAttemptInThePast(t *testing.T) {
	hold := relay.DeliveryHealth{Status: "breaker_open", NextAt: stateBegan - 1}
	_, s := stateWith(webtest.NewRequest(t), withHealth(hold), withPending(1))
	if s.Name != "on_hold" || s.Reason != "The receiver has failed." {
		t.Error(asText(s))
	}
}

func TestWhichStateAWebhookHas(t *testing.T) {
	paused := func(w *relay.Webhook, _ *Facts) { w.Paused = true }
	allPaused := func(_ *relay.Webhook, f *Facts) { f.pauses = &relay.Pauses{Since: stateBegan} }
	shortPause := withHealth(relay.DeliveryHealth{Asked: true, Since: stateBegan, NextAt: stateBegan + 1000})
	failing := withFailures(1, "status_400", relay.DeliveryCounts{Failed: 1})
	retries := concern.Streak{N: 20, Retries: 19, Error: "plugin: a@1"}
	withRetries := withStreaks(concern.Streaks{Attempts: retries, SucceededAt: 1}, relay.DeliveryCounts{Pending: 4})
	heldRetries := withHealth(relay.DeliveryHealth{Status: "breaker_open", OnlyRetries: true})
	filterErrors := func(s concern.Streak) stateCase {
		return withStreaks(concern.Streaks{Filter: s, SucceededAt: 1}, relay.DeliveryCounts{})
	}
	for name, c := range map[string]struct {
		changes []stateCase
		want    string
	}{
		"a short Retry-After":              {[]stateCase{shortPause}, "retry_after notice"},
		"a problem behind a notice":        {[]stateCase{shortPause, failing}, "failing problem"},
		"a problem of a paused webhook":    {[]stateCase{paused, failing}, "paused notice"},
		"a problem while all is paused":    {[]stateCase{allPaused, failing}, "failing problem"},
		"recovered, with old failures":     {[]stateCase{withStreaks(concern.Streaks{}, relay.DeliveryCounts{Failed: 9})}, "active ok"},
		"its failures have been deleted":   {[]stateCase{withFailures(9, "status_400", relay.DeliveryCounts{})}, "active ok"},
		"a plugin fails on one event":      {[]stateCase{withFailures(1, "plugin: a@1", relay.DeliveryCounts{Pending: 1})}, "retrying notice"},
		"a plugin fails on retries":        {[]stateCase{withRetries, heldRetries}, "retrying notice"},
		"a filter fails on one event":      {[]stateCase{filterErrors(concern.Streak{N: 1})}, "active ok"},
		"a filter fails on three events":   {[]stateCase{filterErrors(concern.Streak{N: 3})}, "filter_failing problem"},
		"an earlier filter has failed":     {[]stateCase{filterErrors(concern.Streak{N: 3}), func(w *relay.Webhook, _ *Facts) { w.Version++ }}, "active ok"},
		"a newer node reports a new cause": {[]stateCase{withObstacle(relay.Obstacle{Wait: "new"})}, "active ok"},
	} {
		if _, s := stateWith(webtest.NewRequest(t), c.changes...); s.Name+" "+string(s.Severity) != c.want {
			t.Errorf("%s: %s, want %s", name, asText(s), c.want)
		}
	}
}

func TestHoldCausedByAPluginDoesNotBlameTheReceiver(t *testing.T) {
	held := []stateCase{
		withHealth(relay.DeliveryHealth{Status: "breaker_open"}),
		withFailures(20, "plugin: redact@1", relay.DeliveryCounts{Pending: 1}),
	}
	r := webtest.NewRequest(t)
	if _, s := stateWith(r, held...); s.Name != "on_hold" || !strings.HasPrefix(s.Reason, "Plugin redact@1 has failed") {
		t.Errorf("the tenant sees %s", asText(s))
	}
	r.Principal.Customer = "cus_1"
	if _, s := stateWith(r, held...); s.Name != stateAtSender || s.Reason != senderFault {
		t.Errorf("a customer sees %s", asText(s))
	}
}

func TestHoldOfRetriesSaysThatNewEventsAreSent(t *testing.T) {
	hold := relay.DeliveryHealth{Status: "breaker_open", NextAt: stateEnds, OnlyRetries: true}
	_, s := stateWith(webtest.NewRequest(t), withHealth(hold))
	if !strings.Contains(s.Reason, "Next retry at") || !strings.HasPrefix(s.Advice, "New events are still sent.") {
		t.Error(asText(s))
	}
}

func TestBacklogHasAnEstimateAtItsPace(t *testing.T) {
	found := relay.Obstacle{Wait: relay.WaitSlowReceiver, Pace: relay.Pace{PerSecond: 10, Cause: relay.SlowDownRateLimit}}
	foundAndMeasured := found
	foundAndMeasured.Delivered = 100
	slow := relay.Obstacle{Wait: relay.WaitSlowReceiver, Delivered: 25}
	limited := relay.Obstacle{Wait: relay.WaitLimit, Limit: relay.LimitRate}

	for name, c := range map[string]struct {
		webhook   relay.Webhook
		obstacles []relay.Obstacle // one from each node
		want      string
	}{
		"a pace that two nodes know": {obstacles: []relay.Obstacle{found, found}, want: "about 5 min."},
		"the sum of two nodes":       {obstacles: []relay.Obstacle{slow, slow}, want: "about 1 min."},
		"the rate limit": {
			relay.Webhook{RateLimit: &relay.RateLimit{PerSecond: 0.5}}, []relay.Obstacle{limited}, "about 1 h 40 min.",
		},
		"a measurement": {obstacles: []relay.Obstacle{foundAndMeasured}, want: "about 30 s."},
		"batches":       {relay.Webhook{Batch: &relay.Batch{}}, []relay.Obstacle{found}, ""},
		"latest_only":   {relay.Webhook{LatestOnly: &relay.LatestOnly{}}, []relay.Obstacle{found}, "at most 5 min."},
		"a delay":       {relay.Webhook{DelayMS: 1000}, []relay.Obstacle{found}, ""},
		"a pause":       {relay.Webhook{Paused: true}, []relay.Obstacle{found}, ""},
		"no pace, yet":  {obstacles: []relay.Obstacle{{Wait: relay.WaitSlowReceiver}}},
	} {
		_, s := stateWith(webtest.NewRequest(t), withPending(3000), func(w *relay.Webhook, f *Facts) {
			*w = c.webhook
			w.Active = true
			f.obstacles = map[uint32][]relay.Obstacle{0: c.obstacles}
		})

		_, got, _ := strings.Cut(s.Advice, "the waiting deliveries need ")
		if !strings.HasPrefix(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%s: the advice is %q, want %q", name, s.Advice, c.want)
		}
	}
}

func TestSettingWithoutEffectIsNamedInEveryStateButNotToCustomers(t *testing.T) {
	noKeys := withObstacle(relay.Obstacle{Wait: relay.WaitTurn, Ineffective: relay.IneffectiveLatestOnly})
	paused := func(w *relay.Webhook, _ *Facts) { w.Paused = true }

	r := webtest.NewRequest(t)
	if _, s := stateWith(r, noKeys); s.Summary != summaryActive || !strings.Contains(s.Reason, "no ordering key") {
		t.Errorf("an active webhook has %s", asText(s))
	}
	if _, s := stateWith(r, noKeys, paused); !strings.Contains(s.Advice, "no ordering key") {
		t.Errorf("a paused webhook has %s", asText(s))
	}

	r.Principal.Customer = "cus_1"
	if _, s := stateWith(r, noKeys); s.Reason != "" {
		t.Errorf("a customer sees %s", asText(s))
	}
}
