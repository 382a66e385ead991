package problems

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/destination"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
)

// Values of StateJSON.Severity.
const (
	severityOK      = "ok"
	severityNotice  = "notice"  // deliveries wait, but that is intended or may pass by itself
	severityProblem = "problem" // GET /api/problems lists the webhook
)

// Values of StateJSON.Summary: the only states that people are shown. A reason tells the rest.
const (
	summaryActive  = "active"
	summaryDelayed = "delayed"
	summaryFailing = "failing"
	summaryPaused  = "paused"
	summaryOff     = "off"
)

// Summaries has the values of StateJSON.Summary.
var Summaries = []string{summaryActive, summaryDelayed, summaryFailing, summaryPaused, summaryOff}

// stateAtSender is the name under which customers see the states whose cause is internal to the platform.
const stateAtSender = "at_sender"

// StateKind says how a relay.Wait is shown.
type StateKind struct {
	wait     relay.Wait
	rank     int    // index in stateKinds
	name     string // "": the same as wait
	summary  string
	label    string // only for clients that don't know summary
	severity string
	byPerson bool   // somebody has stopped this webhook, which hides its problems
	problem  string // problemJSON.Problem
	Waiting  string // waitingJSON.Reason; "": it doesn't say why a single delivery waits
	// Describe returns what is wrong, and what happens next or what helps.
	Describe func(r *web.Request, c *Condition) (reason, advice string)
	// forCustomer replaces the result of describe for customers; "": they may read that.
	forCustomer string
}

const (
	senderFault = "Events are not sent as they should be, because of a fault at the sender. Your receiver is not the cause."
	senderDelay = "Deliveries are delayed at the sender. They continue without your help."
)

// stateKinds has an entry for each relay.Wait, the most important first.
var stateKinds = []StateKind{
	{wait: relay.WaitDisabled, name: "switched_off", summary: summaryOff, label: "Switched off", severity: severityProblem,
		problem: "disabled",
		Waiting: WaitsInactive, Describe: func(_ *web.Request, c *Condition) (string, string) {
			return "The webhook was switched off because " + disabledBecause(c.Webhook) + ".",
				"New events are skipped. Repair the receiver, switch the webhook on, then resend them."
		}},
	{wait: relay.WaitSwitchedOff, summary: summaryOff, label: "Switched off", severity: severityNotice,
		byPerson: true, Waiting: WaitsInactive,
		Describe: says("The webhook is switched off.",
			"New events are skipped, and earlier ones wait until it is switched on.")},
	{wait: relay.WaitPluginStopped, summary: summaryFailing, label: "Plugin stopped", severity: severityProblem,
		problem: "plugin_stopped",
		Waiting: WaitsPlugin, forCustomer: "Deliveries wait until the sender has corrected a fault. Your receiver is not the cause.",
		Describe: func(_ *web.Request, c *Condition) (string, string) {
			return sentence("Plugin " + c.Plugin + " was stopped because it kept failing: " + c.Webhook.Quarantined[0].Reason),
				"Deliveries wait until the webhook uses a corrected version, or the same version is tried again."
		}},
	{wait: relay.WaitLogin, summary: summaryFailing, label: "Login needed", severity: severityProblem,
		problem: "on_hold", Waiting: WaitsHold,
		Describe: says("The identity provider has refused the refresh token, so the webhook needs a new login.",
			"Deliveries wait. Log in at the provider again, and enter the new refresh token in the settings.")},
	{wait: relay.WaitPaused, summary: summaryPaused, label: "Paused", severity: severityNotice,
		byPerson: true, Waiting: WaitsPaused,
		Describe: says("The webhook is paused.", "Its deliveries wait until it is resumed.")},
	{wait: relay.WaitAllPaused, summary: summaryPaused, label: "All paused", severity: severityNotice,
		Waiting:     WaitsAllPaused,
		forCustomer: senderDelay, Describe: func(_ *web.Request, c *Condition) (string, string) {
			return "All deliveries have been paused" + c.since() + ".", "They continue when an administrator resumes them."
		}},
	{wait: relay.WaitOnHold, summary: summaryFailing, label: "On hold", severity: severityProblem,
		problem: "on_hold", Waiting: WaitsHold,
		Describe: func(r *web.Request, c *Condition) (string, string) {
			next := ""
			if c.Until != 0 {
				next = " Next attempt at " + TimeInText(c.Until) + "."
			}
			return "The receiver has failed" + c.since() + c.cause(r) + "." + next,
				"Waiting uses up no attempts. After the first success, all waiting events are sent."
		}},
	{wait: relay.WaitRetryAfter, summary: summaryDelayed, label: "Waiting", severity: severityProblem,
		problem: "on_hold", Waiting: WaitsRetryAfter,
		Describe: func(_ *web.Request, c *Condition) (string, string) {
			return "Deliveries wait until " + TimeInText(c.Until) + ", as the receiver asked.",
				"The receiver answered with Retry-After. Deliveries then continue by themselves."
		}},
	{wait: relay.WaitPluginFailing, summary: summaryFailing, label: "Plugin failing", severity: severityProblem,
		problem:     "failing",
		forCustomer: senderFault, Describe: func(_ *web.Request, c *Condition) (string, string) {
			effect := cmp.Or(pluginErrorEffects[c.OnError], pluginErrorEffects[relay.OnErrorRetry])
			if c.OnError != relay.OnErrorDeliverOriginal {
				effect[1] += orderCaution(c.Webhook)
			}
			return "Plugin " + c.Plugin + " has failed on every call" + c.since() + ", so " + effect[0] + ".", effect[1]
		}},
	{wait: relay.WaitFailing, summary: summaryFailing, label: "Failing", severity: severityProblem,
		problem: "failing",
		Describe: func(r *web.Request, c *Condition) (string, string) {
			return "Every attempt" + c.since() + " has failed" + c.cause(r) + ".",
				"Remove the cause, then resend the failed events." + orderCaution(c.Webhook)
		}},
	{wait: relay.WaitKeyBlocked, summary: summaryFailing, label: "Key blocked", severity: severityProblem,
		problem: "key_blocked",
		Describe: func(_ *web.Request, c *Condition) (string, string) {
			return fmt.Sprintf("Event %s keeps failing, and blocks the ordering key %s.", c.EventID, c.OrderingKey),
				"Later events of the key wait until it is delivered or has failed. Other keys may be blocked too."
		}},
	{wait: relay.WaitFilterFailing, summary: summaryFailing, label: "Filter failing", severity: severityProblem,
		problem:     "failing",
		forCustomer: senderFault, Describe: func(_ *web.Request, c *Condition) (string, string) {
			return "The filter fails on events, and has let none pass" + c.since() + ".",
				"Correct the filter, for example with has() for optional fields, then resend the failed events."
		}},
	{wait: relay.WaitLeader, summary: summaryDelayed, label: "Delayed", severity: severityNotice,
		Waiting: WaitsQueued, forCustomer: senderDelay,
		Describe: says("Deliveries wait for a node to take them over.",
			"If this lasts, check that most nodes of the cluster are running.")},
	{wait: relay.WaitRetry, summary: summaryDelayed, label: "Retrying", severity: severityNotice,
		Describe: func(r *web.Request, c *Condition) (string, string) {
			return "The last attempt failed" + c.cause(r) + ".",
				"Deliveries are retried by the webhook's schedule."
		}},
	{wait: relay.WaitLimit, summary: summaryDelayed, label: "At its limit", severity: severityNotice,
		problem: "limited", Waiting: WaitsQueued,
		Describe: describeLimit},
	{wait: relay.WaitSlowReceiver, summary: summaryDelayed, label: "Slow receiver", severity: severityNotice,
		Waiting:  WaitsQueued,
		Describe: describePace},
	{wait: relay.WaitSlowPlugins, summary: summaryDelayed, label: "Slow plugins", severity: severityNotice,
		Waiting: WaitsQueued, forCustomer: senderDelay,
		Describe: says("Deliveries wait because their plugins are slow.",
			"Make the plugins faster, or give the nodes more CPU.")},
	{wait: relay.WaitBatch, name: "active", summary: summaryActive, label: "Active", severity: severityOK,
		Waiting: WaitsQueued,
		Describe: func(_ *web.Request, c *Condition) (string, string) {
			return "Events wait for their batch to fill, until " + TimeInText(c.Until) + " at the latest.", ""
		}},
	{wait: relay.WaitTurn, summary: summaryActive, label: "Active", severity: severityOK,
		Describe: says("", "")},
}

// StateNames has the values of StateJSON.Name.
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
	hold.forCustomer, hold.Describe = senderFault, func(_ *web.Request, c *Condition) (string, string) {
		return "Plugin " + c.Plugin + " has failed on every call" + c.since() + ", so deliveries wait.",
			"Waiting uses up no attempts. Correct the plugin. The waiting events are then sent."
	}
	return &hold
}

// pluginErrorEffects has the effect of a plugin's errors and the advice, by the webhook's on_error.
var pluginErrorEffects = map[string][2]string{
	relay.OnErrorRetry: {"nothing is sent",
		"Deliveries fail when they have used up their attempts. Correct the plugin, then resend them."},
	relay.OnErrorDrop: {"the events fail",
		"They are not retried, because on_error is drop. Correct the plugin, then resend them."},
	relay.OnErrorDeliverOriginal: {"the events are sent without its changes",
		"The plugin is bypassed, because on_error is deliver_original. Correct the plugin."},
}

func says(reason, advice string) func(*web.Request, *Condition) (string, string) {
	return func(*web.Request, *Condition) (string, string) { return reason, advice }
}

// since returns " since" and the time, or "" if that is not known.
func (c *Condition) since() string {
	if c.Since == 0 {
		return ""
	}
	return " since " + TimeInText(c.Since)
}

// cause returns how the last attempt failed, to follow the word "failed", or "" if that is not known.
func (c *Condition) cause(r *web.Request) string {
	a := &relay.Attempt{StatusCode: c.attempts.StatusCode, Error: r.ShownError(c.attempts.Error)}
	switch {
	case a.Error == "":
		return ""
	case r.Principal.Customer != "" && relay.ParseAttemptError(c.attempts.Error).InPlugin():
		return " at the sender"
	case r.Principal.Customer == "" && !r.ReadsLogs():
		a.Error = relay.ParseAttemptError(a.Error).FullCode()
	}
	return WithCause(a)
}

// disabledBecause returns why the gateway has switched a webhook off, without the advice for users of the API.
func disabledBecause(w *relay.Webhook) string {
	reason, _, _ := strings.Cut(w.DisabledReason, relay.DisabledAdvice)
	return strings.TrimSuffix(reason, ".")
}

// shownLimit returns which limit holds a webhook back. Only an admin learns which of the node's limits it is, because a
// host that is busy tells where other tenants send to.
func shownLimit(r *web.Request, limit relay.Limit) relay.Limit {
	if limit == relay.LimitInFlight || limit == relay.LimitRate || r.Principal.Role == relay.RoleAdmin {
		return limit
	}
	return relay.LimitShare
}

// slowDowns completes "because".
var slowDowns = map[relay.SlowDown]string{
	relay.SlowDownRateLimit:   "the receiver answered 429 to a higher load",
	relay.SlowDownUnavailable: "the receiver answered 503 to a higher load",
	relay.SlowDownTimeout:     "requests timed out under a higher load",
	relay.SlowDownBadGateway:  "the receiver answered 502 to a higher load",
}

func describePace(_ *web.Request, c *Condition) (reason, advice string) {
	cause, known := slowDowns[c.Pace.Cause]
	if !known {
		return "Deliveries wait because the receiver is slow or overloaded.", "They are sent as fast as it answers."
	}
	if _, mails := destination.MailAddress(c.Webhook.URL); mails {
		cause = "the mail server could not take more"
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

func describeLimit(r *web.Request, c *Condition) (reason, advice string) {
	w, part := c.Webhook, ""
	switch {
	case w.Customer != "":
		part = "the customer's share of "
	case c.Share:
		part = "the tenant's share of "
	}

	_, mails := destination.MailAddress(w.URL)
	advice = "Look for receivers that hang."
	switch limit := shownLimit(r, c.Limit); {
	case r.Principal.Customer != "":
		return "Deliveries wait, because events come faster than the limits of this webhook allow.", "They are sent in turn."
	case limit == relay.LimitShare:
		reason = part + "the requests that a node makes at once"
	case limit == relay.LimitHost && mails:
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

// Values of waitingJSON.Reason.
const (
	WaitsQueued     = "queued"
	WaitsRetry      = "retry"
	WaitsOrder      = "in_order"
	WaitsHold       = "on_hold"
	WaitsRetryAfter = "retry_after"
	WaitsPaused     = "paused"
	WaitsInactive   = "inactive"
	WaitsPlugin     = "plugin_stopped"
	WaitsAllPaused  = "all_paused"
)

// TimeInText formats a time (unix ms) for a sentence.
func TimeInText(ms int64) string { return relay.FormatTime(time.UnixMilli(ms).Unix()) }

// orderCaution returns the sentence that follows any advice to send old events, or "" if the webhook is not ordered.
func orderCaution(w *relay.Webhook) string {
	if !w.Ordered {
		return ""
	}
	return " The webhook is ordered, so check first that old events can't overwrite newer data at the receiver."
}
