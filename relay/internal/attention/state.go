package attention

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/internal/inbound"
)

// This file decides the state of a webhook. Webhooks, problems, events and plugins all show its result.

// Facts is what the cluster knows in memory about the deliveries of some webhooks. Healthy ones have no entries.
type Facts struct {
	now       int64 // unix ms
	pauses    *relay.Pauses
	Counts    map[uint32]relay.DeliveryCounts
	health    map[uint32]relay.DeliveryHealth
	obstacles map[uint32][]relay.Obstacle
	streaks   map[uint32]concern.Streaks
	effective func(*relay.Webhook) *relay.Webhook // see registry.Registry.Effective
	inbound   *inbound.Endpoints                  // may be nil
}

// GatherFacts returns the facts about some webhooks. It may ask other nodes.
func (j *Judge) GatherFacts(webhooks relay.WebhookSet) *Facts {
	f := &Facts{
		now: j.Now().UnixMilli(), pauses: j.Cluster.Pauses(), Counts: j.Partitions.DeliveryCounts(webhooks),
		health: j.Receivers.Unhealthy(webhooks), obstacles: j.Receivers.Obstacles(webhooks),
		effective: j.Registry.Effective, inbound: j.Inbound.Endpoints,
	}
	f.streaks = j.Partitions.Streaks(webhooks, slices.Collect(maps.Keys(f.obstacles)))
	return f
}

// SetOf returns the set of some webhooks. It sorts ordinals.
func SetOf(ordinals ...uint32) relay.WebhookSet {
	slices.Sort(ordinals)
	return relay.WebhookSet{Ordinals: ordinals}
}

// Condition is one reason why the events of a webhook don't arrive.
type Condition struct {
	relay.Obstacle
	*StateKind
	Webhook  *relay.Webhook
	Severity concern.Severity
	attempts concern.Streak // the webhook's failed attempts since its last success

	onlyRetries bool // with relay.WaitOnHold: new events are still attempted

	// Facts.StateOf sets these sentences. They may be empty.
	backlogEnd, ineffective string
}

// Describe returns what is wrong, and what happens next or what helps, as far as a reader may know it.
func (c *Condition) Describe(reader *access.Principal) (reason, advice string) {
	reason, advice = c.describe(reader, c)
	return reason, strings.TrimSpace(advice + " " + c.backlogEnd)
}

// longPause is the shortest pause by Retry-After that is a problem. Receivers with a rate limit ask for shorter ones
// all the time.
const longPause = 90 * time.Second

// ConditionsOf returns all that keeps the events of a webhook from arriving, the most important first. The last is
// always relay.WaitTurn.
func (f *Facts) ConditionsOf(w *relay.Webhook) (all []Condition) {
	counts := f.Counts[w.Ordinal]
	health := f.health[w.Ordinal]
	streaks := f.streaks[w.Ordinal]
	attempts := streaks.Attempts
	add := func(o relay.Obstacle) *Condition {
		kind := kindOf(o.Wait)
		c := Condition{Obstacle: o, StateKind: kind, Webhook: w, Severity: kind.Severity, attempts: attempts}
		all = append(all, c)
		return &all[len(all)-1]
	}
	lasts := func(s concern.Streak) bool { return s.Lasts(streaks.SucceededAt != 0) }

	switch held := w.HeldBy(); held {
	case "":
	case relay.WaitLogin:
		add(relay.Obstacle{Wait: held, Since: w.Auth.Login.RefusedAt})
	case relay.WaitPluginStopped:
		q := &w.Quarantined[0]
		add(relay.Obstacle{Wait: held, Since: q.At * 1000, Plugin: fmt.Sprintf("%s@%d", q.Name, q.Version)})
	default:
		add(relay.Obstacle{Wait: held})
	}
	if f.pauses.Paused() {
		add(relay.Obstacle{Wait: relay.WaitAllPaused, Since: f.pauses.Since})
	}
	plugin := relay.ParseAttemptError(attempts.Error).Plugin
	inPlugin := plugin != ""
	pluginFails := inPlugin && lasts(attempts)
	if health.Status == "breaker_open" && (pluginFails || !inPlugin || !health.OnlyRetries) {
		c := add(relay.Obstacle{Wait: relay.WaitOnHold, Since: health.Since, Until: health.NextAt})
		c.onlyRetries = health.OnlyRetries
		if c.Until < f.now {
			c.Until = 0 // the attempt is in progress, or is made when there is a delivery
		}
		if inPlugin {
			c.Plugin, c.StateKind = plugin, heldByPlugin(*c.StateKind)
		}
	}
	if health.Asked {
		c := add(relay.Obstacle{Wait: relay.WaitRetryAfter, Since: health.Since, Until: health.NextAt})
		if health.Status == "" && c.Until-cmp.Or(c.Since, f.now) < longPause.Milliseconds() {
			c.Severity = concern.SeverityNotice
		}
	}

	failing := relay.Obstacle{Wait: relay.WaitFailing, Since: cmp.Or(health.Since, attempts.First)}
	paced := slices.ContainsFunc(f.obstacles[w.Ordinal], func(o relay.Obstacle) bool { return o.Pace.Cause != 0 })
	oneEventFails := slices.ContainsFunc(f.obstacles[w.Ordinal], func(o relay.Obstacle) bool {
		return o.Wait == relay.WaitKeyBlocked && streaks.SucceededAt > o.Since
	})
	lost := attempts.Dead && counts.Failed > 0
	switch {
	case pluginFails && (lost || health.Status != "" || counts.Pending > 0):
		failing.Wait = relay.WaitPluginFailing
		failing.Plugin = plugin
		failing.OnError = onErrorOf(f.effective(w), plugin)
		add(failing)
	case !inPlugin && (lost && !oneEventFails || health.Status == "failing"):
		add(failing)
	case attempts.N > 0 && counts.Pending > 0 && !paced: // finding a pace takes a failure now and then
		add(relay.Obstacle{Wait: relay.WaitRetry, Since: attempts.First})
	}

	if s := streaks.Filter; lasts(s) && s.Version == w.Version {
		add(relay.Obstacle{Wait: relay.WaitFilterFailing, Since: s.First, EventID: s.EventID})
	}
	if streaks.Leaderless {
		add(relay.Obstacle{Wait: relay.WaitLeader})
	}
	for _, o := range f.obstacles[w.Ordinal] {
		if paced && o.Pace.Cause == 0 && (o.Wait == relay.WaitLimit || o.Wait == relay.WaitSlowReceiver) {
			continue // another node knows more about the same wait
		}

		// A newer node may know more reasons. And the plugin may have worked on another node since.
		if kindOf(o.Wait) != nil && (o.Last == 0 || o.Last >= streaks.SucceededAt) {
			add(o)
		}
	}
	add(relay.Obstacle{Wait: relay.WaitTurn})
	slices.SortFunc(all, func(a, b Condition) int {
		return cmp.Or(cmp.Compare(a.rank, b.rank), cmp.Compare(a.Since, b.Since))
	})
	return all
}

// onErrorOf returns the effect of a plugin's errors that have failed attempts.
func onErrorOf(w *relay.Webhook, ref string) string {
	name, _, _ := strings.Cut(ref, "@")
	for _, use := range w.Plugins {
		if used, _, _ := strings.Cut(use.Name, "@"); used == name && use.OnError == relay.OnErrorDrop {
			return relay.OnErrorDrop
		}
	}
	return relay.OnErrorRetry
}

// StateOf returns the state of a webhook. A problem comes before a notice, unless a person has stopped the webhook.
func (f *Facts) StateOf(w *relay.Webhook) Condition {
	all := f.ConditionsOf(w)
	comesFirst := func(c Condition) bool { return c.ByPerson || c.Severity == concern.SeverityProblem }
	c := all[max(0, slices.IndexFunc(all, comesFirst))]

	c.ineffective = f.describeIneffective(w)
	if c.Summary == summaryDelayed && c.Severity == concern.SeverityNotice {
		c.backlogEnd = f.describeBacklogEnd(w)
	}
	return c
}

// WebhookHealth returns the field status of a webhook, the reason for it, and the time of the next attempt. It knows
// fewer cases than Facts.StateOf, because programs rely on its values.
func WebhookHealth(receivers Receivers, w *relay.Webhook) (t relay.DeliveryHealth) {
	t.Status, t.Reason = w.Status()
	if t.Status == "active" {
		if now := receivers.OfWebhook(w.Ordinal); now.Status != "" {
			t = now
		}
	}
	return t
}

// Receivers knows the health of the webhooks' receivers. replica.Health implements it.
type Receivers interface {
	OfWebhook(webhook uint32) relay.DeliveryHealth
	// Unhealthy returns the health of those webhooks whose receivers fail or have asked to wait.
	Unhealthy(relay.WebhookSet) map[uint32]relay.DeliveryHealth
	// Obstacles returns what else keeps the events of webhooks from arriving.
	Obstacles(relay.WebhookSet) map[uint32][]relay.Obstacle
}
