package attention

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

// Values of ShownState.Summary: the only states that people are shown. A reason tells the rest.
const (
	summaryActive  = "active"
	summaryDelayed = "delayed"
	summaryFailing = "failing"
	summaryPaused  = "paused"
	summaryOff     = "off"
)

// Summaries has the values of ShownState.Summary.
var Summaries = []string{summaryActive, summaryDelayed, summaryFailing, summaryPaused, summaryOff}

// stateAtSender is the name under which customers see the states whose cause is internal to the platform.
const stateAtSender = "at_sender"

// StateKind says how a relay.Wait is shown.
type StateKind struct {
	wait     relay.Wait
	rank     int    // index in stateKinds
	name     string // "": the same as wait
	Summary  string
	label    string // only for clients that don't know summary
	Severity concern.Severity
	ByPerson bool   // somebody has stopped this webhook, which hides its problems
	problem  string // Problem.Kind
	Waiting  string // why a single delivery waits; "": the state doesn't say
	describe func(r *access.Principal, c *Condition) (reason, advice string)
	// brief replaces the result of describe in alarms, if the state can be a problem. It quotes no event and no response,
	// because it is sent to chats.
	brief string
	// forCustomer replaces the result of describe for customers; "": they may read that.
	forCustomer string
}

const (
	senderFault = "Events are not sent as they should be, because of a fault at the sender. Your receiver is not the cause."
	senderDelay = "Deliveries are delayed at the sender. They continue without your help."
)

// stateKinds has an entry for each relay.Wait, the most important first.
var stateKinds = []StateKind{
	{wait: relay.WaitSwitchedOff, Summary: summaryOff, label: "Switched off", Severity: concern.SeverityNotice,
		ByPerson: true, Waiting: WaitsInactive,
		describe: says("The webhook is switched off.",
			"New events are skipped, and earlier ones wait until it is switched on.")},
	{wait: relay.WaitPluginStopped, Summary: summaryFailing, label: "Plugin stopped", Severity: concern.SeverityProblem,
		brief:   "A plugin was stopped because it kept failing.",
		problem: "plugin_stopped",
		Waiting: WaitsPlugin, forCustomer: "Deliveries wait until the sender has corrected a fault. Your receiver is not the cause.",
		describe: func(_ *access.Principal, c *Condition) (string, string) {
			why := c.Webhook.Quarantined[0].Reason
			return Sentence("Plugin " + c.Plugin + " was stopped because it kept failing: " + why),
				"Deliveries wait until the webhook uses a corrected version, or the same version is tried again."
		}},
	{wait: relay.WaitLogin, Summary: summaryFailing, label: "Login needed", Severity: concern.SeverityProblem,
		brief:   "It needs a new login.",
		problem: "on_hold", Waiting: WaitsHold,
		describe: says("The identity provider has refused the refresh token, so the webhook needs a new login.",
			"Deliveries wait. Log in at the provider again, and enter the new refresh token in the settings.")},
	{wait: relay.WaitPaused, Summary: summaryPaused, label: "Paused", Severity: concern.SeverityNotice,
		ByPerson: true, Waiting: WaitsPaused,
		describe: says("The webhook is paused.", "Its deliveries wait until it is resumed.")},
	{wait: relay.WaitAllPaused, Summary: summaryPaused, label: "All paused", Severity: concern.SeverityNotice,
		Waiting:     WaitsAllPaused,
		forCustomer: senderDelay, describe: func(_ *access.Principal, c *Condition) (string, string) {
			return "All deliveries have been paused" + c.sinceText() + ".",
				"They continue when an administrator resumes them."
		}},
	{wait: relay.WaitOnHold, Summary: summaryFailing, label: "On hold", Severity: concern.SeverityProblem,
		brief:   "Deliveries wait until an attempt succeeds.",
		problem: "on_hold", Waiting: WaitsHold,
		describe: func(r *access.Principal, c *Condition) (string, string) {
			reason := "The receiver has failed" + c.sinceText() + c.cause(r) + "."
			advice := "Waiting uses up no attempts. After the first success, all waiting events are sent."
			next := " Next attempt at "
			if c.onlyRetries {
				advice = "New events are still sent. " + advice
				next = " Next retry at "
			}

			if c.Until != 0 {
				reason += next + TimeInText(c.Until) + "."
			}
			return reason, advice
		}},
	{wait: relay.WaitRetryAfter, Summary: summaryDelayed, label: "Waiting", Severity: concern.SeverityProblem,
		brief:   "The receiver has asked to wait.",
		problem: "on_hold", Waiting: WaitsRetryAfter,
		describe: func(_ *access.Principal, c *Condition) (string, string) {
			return "Deliveries wait until " + TimeInText(c.Until) + ", as the receiver asked.",
				"The receiver answered with Retry-After. Deliveries then continue by themselves."
		}},
	{wait: relay.WaitPluginFailing, Summary: summaryFailing, label: "Plugin failing", Severity: concern.SeverityProblem,
		brief:       "A plugin fails on every call.",
		problem:     "failing",
		forCustomer: senderFault, describe: func(_ *access.Principal, c *Condition) (string, string) {
			effect := cmp.Or(pluginErrorEffects[c.OnError], pluginErrorEffects[relay.OnErrorRetry])
			return "Plugin " + c.Plugin + " has failed on every call" + c.sinceText() + ", so " + effect[0] + ".",
				effect[1]
		}},
	{wait: relay.WaitFailing, Summary: summaryFailing, label: "Failing", Severity: concern.SeverityProblem,
		brief:   "Every attempt fails.",
		problem: "failing",
		describe: func(r *access.Principal, c *Condition) (string, string) {
			advice := "Remove the cause, then resend the failed events."
			if c.Webhook.AutoReplay {
				advice = "Remove the cause. Failures of an outage are then resent automatically. Resend any others."
			}
			return "Every attempt" + c.sinceText() + " has failed" + c.cause(r) + ".", advice
		}},
	{wait: relay.WaitKeyBlocked, Summary: summaryFailing, label: "Key blocked", Severity: concern.SeverityProblem,
		brief:   "An event keeps failing, and blocks its ordering key.",
		problem: "key_blocked",
		describe: func(_ *access.Principal, c *Condition) (string, string) {
			return fmt.Sprintf("Event %s keeps failing, and blocks the ordering key %s.", c.EventID, c.OrderingKey),
				"Later events of the key wait until it is delivered or given up. Other keys may be blocked too."
		}},
	{wait: relay.WaitFilterFailing, Summary: summaryFailing, label: "Filter failing", Severity: concern.SeverityProblem,
		brief:       "The filter fails on events.",
		problem:     "failing",
		forCustomer: senderFault, describe: func(_ *access.Principal, c *Condition) (string, string) {
			return "The filter fails on events, and has let none pass" + c.sinceText() + ".",
				"Correct the filter, for example with has() for optional fields, then resend the failed events."
		}},
	{wait: relay.WaitOwner, name: "no_leader", Summary: summaryDelayed, label: "Delayed",
		Severity: concern.SeverityNotice, Waiting: WaitsQueued, forCustomer: senderDelay,
		describe: func(_ *access.Principal, c *Condition) (string, string) {
			reason := "Deliveries wait because " + c.Node + " can't reach " + c.Owner +
				", which manages the webhook's limits."
			return reason, "If this lasts, check that both nodes are running and can reach each other."
		}},
	{wait: relay.WaitLeader, Summary: summaryDelayed, label: "Delayed", Severity: concern.SeverityNotice,
		Waiting: WaitsQueued, forCustomer: senderDelay,
		describe: says("Deliveries wait for a node to take them over.",
			"If this lasts, check that most nodes of the cluster are running.")},
	{wait: relay.WaitRetry, Summary: summaryDelayed, label: "Retrying", Severity: concern.SeverityNotice,
		describe: func(r *access.Principal, c *Condition) (string, string) {
			return "The last attempt failed" + c.cause(r) + ".",
				"Deliveries are retried by the webhook's schedule."
		}},
	{wait: relay.WaitLimit, Summary: summaryDelayed, label: "At its limit", Severity: concern.SeverityNotice,
		problem: "limited", Waiting: WaitsQueued,
		describe: describeLimit},
	{wait: relay.WaitSlowReceiver, Summary: summaryDelayed, label: "Slow receiver", Severity: concern.SeverityNotice,
		Waiting:  WaitsQueued,
		describe: describePace},
	{wait: relay.WaitSlowPlugins, Summary: summaryDelayed, label: "Slow plugins", Severity: concern.SeverityNotice,
		Waiting: WaitsQueued, forCustomer: senderDelay,
		describe: says("Deliveries wait because their plugins are slow.",
			"Make the plugins faster, or give the nodes more CPU.")},
	{wait: relay.WaitBatch, name: "active", Summary: summaryActive, label: "Active", Severity: concern.SeverityOK,
		Waiting: WaitsQueued,
		describe: func(_ *access.Principal, c *Condition) (string, string) {
			return "Events wait for their batch to fill, until " + TimeInText(c.Until) + " at the latest.", ""
		}},
	{wait: relay.WaitTurn, Summary: summaryActive, label: "Active", Severity: concern.SeverityOK,
		describe: says("", "")},
}

// StateNames has the values of ShownState.Name.
var StateNames = []string{stateAtSender}

func init() {
	for i := range stateKinds {
		k := &stateKinds[i]
		k.rank = i
		k.name = cmp.Or(k.name, string(k.wait))
		if !slices.Contains(StateNames, k.name) {
			StateNames = append(StateNames, k.name)
		}
	}
}

// kindOf returns how a wait is shown, or nil if this release doesn't know it.
func kindOf(wait relay.Wait) *StateKind {
	for i := range stateKinds {
		if stateKinds[i].wait == wait {
			return &stateKinds[i]
		}
	}
	return nil
}

// heldByPlugin returns how a hold is shown if a plugin has caused it, and not the receiver.
func heldByPlugin(hold StateKind) *StateKind {
	hold.forCustomer, hold.describe = senderFault, func(_ *access.Principal, c *Condition) (string, string) {
		return "Plugin " + c.Plugin + " has failed on every call" + c.sinceText() + ", so those events wait.",
			"Waiting uses up no attempts. Correct the plugin. The waiting events are then sent."
	}
	return &hold
}

// pluginErrorEffects has the effect of a plugin's errors and the advice, by the webhook's on_error.
var pluginErrorEffects = map[string][2]string{
	relay.OnErrorRetry: {"those events were not sent",
		"They fail when they have used up their attempts. Correct the plugin, then resend them."},
	relay.OnErrorDrop: {"those events have failed",
		"They are not retried, because on_error is drop. Correct the plugin, then resend them."},
	relay.OnErrorDeliverOriginal: {"the events are sent without its changes",
		"The plugin is bypassed, because on_error is deliver_original. Correct the plugin."},
}

func says(reason, advice string) func(*access.Principal, *Condition) (string, string) {
	return func(*access.Principal, *Condition) (string, string) { return reason, advice }
}

// sinceText returns " since" and the time, or "" if that is not known.
func (c *Condition) sinceText() string {
	if c.Since == 0 {
		return ""
	}
	return " since " + TimeInText(c.Since)
}

// cause returns how the last attempt failed, to follow the word "failed", or "" if that is not known.
func (c *Condition) cause(r *access.Principal) string {
	a := &relay.Attempt{StatusCode: c.attempts.StatusCode, Error: c.attempts.Error}
	switch e := relay.ParseAttemptError(a.Error); {
	case a.Error == "":
		return ""
	case r.Customer != "" && e.AtSender():
		return " at the sender"
	case r.Customer != "":
		a.Error = e.ForCustomer().String()
	case !r.Role.Allows(relay.RoleRead):
		a.Error = e.FullCode()
	}
	return WithCause(a)
}

// ShownLimit returns which limit holds a webhook back. Only an admin learns which of the node's limits it is, because a
// host that is busy tells where other tenants send to.
func ShownLimit(r *access.Principal, limit relay.Limit) relay.Limit {
	if limit == relay.LimitInFlight || limit == relay.LimitRate || r.Role == relay.RoleAdmin {
		return limit
	}
	return relay.LimitShare
}

// slowDowns completes "because".
var slowDowns = map[relay.SlowDown]string{
	relay.SlowDownRateLimit:   "the receiver answered 429 to a higher load",
	relay.SlowDownUnavailable: "the receiver was unavailable under a higher load",
	relay.SlowDownTimeout:     "requests timed out under a higher load",
	relay.SlowDownBadGateway:  "the receiver answered 502 to a higher load",
}

func describePace(_ *access.Principal, c *Condition) (reason, advice string) {
	cause, known := slowDowns[c.Pace.Cause]
	if !known {
		return "Deliveries wait because the receiver is slow or overloaded.", "They are sent as fast as it answers."
	}
	if kind := destination.KindOf(c.Webhook.URL); !kind.Requests {
		cause = kind.Server + " could not take more"
	}

	pace := fmt.Sprintf("%d at a time", c.Pace.InFlight)
	switch rate := c.Pace.PerSecond; {
	case rate >= 1:
		pace = fmt.Sprintf("about %.0f per second", rate)
	case rate > 0:
		pace = fmt.Sprintf("about %.0f per minute", 60*rate)
	}
	return "Requests are slowed to " + pace + ", because " + cause + ".",
		"The pace rises by itself when the receiver can take more."
}

func describeLimit(r *access.Principal, c *Condition) (reason, advice string) {
	w, part := c.Webhook, ""
	switch {
	case w.Customer != "":
		part = "the customer's share of "
	case c.Share:
		part = "the tenant's share of "
	}

	advice = "Look for receivers that hang."
	switch limit := ShownLimit(r, c.Limit); {
	case r.Customer != "":
		return "Deliveries wait, because events come faster than the limits of this webhook allow.", "They are sent in turn."
	case limit == relay.LimitShare:
		reason = part + "the requests that a node makes at once"
	case limit == relay.LimitHost && destination.KindOf(w.URL) == destination.Mail:
		reason, advice = part+"a node's --smtp-connections", "Raise it if the mail server can take more."
	case limit == relay.LimitHost:
		reason = part + "a node's --max-in-flight-per-host"
	case limit == relay.LimitNode:
		reason = part + "a node's --max-in-flight"
	default:
		reason, advice = "the webhook's "+string(limit), "Raise it if the receiver can take more."
		if limit == relay.LimitInFlight {
			reason += fmt.Sprintf(" of %d", w.MaxInFlight)
		} else if w.RateLimit != nil { // otherwise it was removed a moment ago
			reason += fmt.Sprintf(" of %v per second", w.RateLimit.PerSecond)
		}
	}
	return "Deliveries wait for " + reason + ".", advice
}

// Values of StateKind.Waiting.
const (
	WaitsQueued     = "queued"
	WaitsDelay      = "delayed"
	WaitsRetry      = "retry"
	WaitsOrder      = "in_order"
	WaitsHold       = "on_hold"
	WaitsRetryAfter = "retry_after"
	WaitsPaused     = "paused"
	WaitsInactive   = "inactive"
	WaitsPlugin     = "plugin_stopped"
	WaitsAllPaused  = "all_paused"
)
