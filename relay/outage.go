package relay

import (
	"fmt"
	"slices"
	"strings"
)

// Outage counts the deliveries of a webhook that failed permanently because its receiver was unavailable, and that
// nobody has replayed since.
type Outage struct {
	Deliveries   int
	Automatic    int   // of these, how many an automatic replay will send again: see Failure.Outage
	More         bool  // the count is incomplete: there are more
	Since, Until int64 // unix ms; when the first and the last of them failed
}

// Add adds the deliveries of another partition, or of other rows.
func (o *Outage) Add(other Outage) {
	if other.Deliveries > 0 && (o.Deliveries == 0 || other.Since < o.Since) {
		o.Since = other.Since
	}
	o.Automatic += other.Automatic
	o.Deliveries, o.More, o.Until = o.Deliveries+other.Deliveries, o.More || other.More, max(o.Until, other.Until)
}

// unavailable lists the starts of an attempt's errors that mean that the receiver, or the network to it, was down.
var unavailable = []string{"connection_refused", "connection_reset", "connection_failed", "timeout", "dns", "proxy", "tls: the peer ended the connection"}

// Unavailable reports whether an attempt failed because the receiver, or the identity provider for its access tokens,
// was down or restarting.
func Unavailable(statusCode int, err string) bool {
	if detail, ok := strings.CutPrefix(err, "token: "); ok {
		return providerUnavailable(detail)
	}
	switch statusCode {
	case 0:
		return slices.ContainsFunc(unavailable, func(start string) bool { return strings.HasPrefix(err, start) })
	case 502, 503, 504: // bad gateway, service unavailable, gateway timeout
		return true
	}
	return false
}

// providerUnavailable is Unavailable for the error of a token request, which has the token URL and a reason.
func providerUnavailable(detail string) bool {
	_, reason, _ := strings.Cut(detail, " ")
	if cause, ok := strings.CutPrefix(reason, "failed: "); ok {
		return Unavailable(0, cause)
	}
	status := 0
	if _, err := fmt.Sscanf(reason, "answered %d", &status); err == nil {
		return Unavailable(status, "")
	}
	return reason == "did not answer in time"
}

// ReplayCommand returns the command line that replays a webhook's failures since a time (unix ms).
func ReplayCommand(webhookID, store string, since int64) string {
	return "edgerelay webhooks replay " + webhookID + " --since " + FormatTime(since/1000) + storeFlag(store)
}

// FailuresCommand returns the command line that lists a webhook's failures.
func FailuresCommand(webhookID, store string) string {
	return "edgerelay webhooks failures " + webhookID + storeFlag(store)
}

// RetryCommand returns the command line that gives a webhook the schedule of a preset.
func RetryCommand(webhookID, store, preset string) string {
	return "edgerelay webhooks update " + webhookID + " --retry " + preset + storeFlag(store)
}

// AutoReplayCommand returns the command line that turns on automatic replays for a webhook.
func AutoReplayCommand(webhookID, store string) string {
	return "edgerelay webhooks update " + webhookID + " --auto-replay" + storeFlag(store)
}

// ReleaseCommand returns the command line that ends the quarantine of a webhook's plugin.
func ReleaseCommand(webhookID, store, plugin string) string {
	return "edgerelay plugins release " + webhookID + " " + plugin + storeFlag(store)
}

func storeFlag(store string) string {
	if store == "" || store == DefaultTenant.Name {
		return ""
	}
	return " --store " + store
}
