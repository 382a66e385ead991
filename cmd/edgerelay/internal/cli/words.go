package cli

import (
	"cmp"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/sdk/client"
)

// The API has many statuses. Text output shows a few words for them, and a reason.

var deliveryWords = map[string]string{
	"succeeded": "delivered", "replayed": "resent",
	"pending": "waiting", "retrying": "waiting", "replaying": "waiting",
	"dead": "failed", "dismissed": "failed, dismissed",
	"filtered": "skipped", "cancelled": "skipped", "superseded": "skipped",
}

// DeliveryStatus returns delivered, waiting, failed or skipped for the status of a delivery, an attempt or a failure.
// runs has the results of its plugins, if they are known.
func DeliveryStatus(status string, runs ...client.PluginRun) string {
	if status == "filtered" && len(runs) > 0 && runs[len(runs)-1].Decision == "error" { // on_error=drop before 0.6.0
		return "failed"
	}
	return cmp.Or(deliveryWords[status], status)
}

// WillResend returns what follows the status of a failed delivery if it is resent automatically.
func WillResend(is bool) string { return Unless(!is, ", will be resent") }

// AttemptStatus is DeliveryStatus for an attempt. Only a last attempt makes its event fail.
func AttemptStatus(a *client.Attempt) string {
	if a.Status == "failed" && !a.NextAttemptAt.IsZero() {
		return "unsuccessful"
	}
	return DeliveryStatus(a.Status, a.Plugins...)
}

// FailureReason returns the error of an attempt in words, with all its details. It returns "" for no error.
func FailureReason(responseCode int, err string) string {
	if err == "" {
		return ""
	}

	reason := relay.DescribeFailure(responseCode, err)
	if details := relay.ParseAttemptError(err).Explanation(); !strings.Contains(reason, details) {
		reason += " (" + details + ")"
	}
	return StripControl(reason)
}

// StateOf returns active, delayed, failing, paused or off, and the reason for it.
func StateOf(w *client.Webhook) (summary, reason string) {
	return w.State.Summary, WithLocalTimes(w.State.Reason)
}
