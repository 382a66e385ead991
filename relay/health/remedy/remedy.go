// Package remedy writes the command lines that problems, log lines and doctor recommend.
package remedy

import (
	"strings"

	"github.com/omnisales/edgerelay/relay"
)

// Limit returns the command line that sets a limit of a webhook. flag has no dashes in front.
func Limit(webhookID, tenant, flag string) string {
	return "edgerelay webhooks update " + webhookID + " --" + flag + " N" + tenantFlag(tenant)
}

// Resend returns the command line that sends a webhook's failed and skipped events. since is when the first of them
// was accepted (unix ms), and not when it failed.
func Resend(webhookID, tenant string, since int64) string {
	return resendSince(webhookID, tenant, "--missing", since)
}

// ResendUnsent returns the command line that sends only the events that a webhook skipped while it was off, from a time
// on (unix ms).
func ResendUnsent(webhookID, tenant string, since int64) string {
	return resendSince(webhookID, tenant, "--while-switched-off", since)
}

func resendSince(webhookID, tenant, flag string, since int64) string {
	return "edgerelay webhooks resend " + webhookID + " " + flag + " --since " + relay.FormatTime(since/1000) +
		tenantFlag(tenant)
}

// DismissRefused returns the command line that dismisses a tenant's refused events.
func DismissRefused(tenant string) string {
	return "edgerelay events refused --dismiss" + tenantFlag(tenant)
}

// RetryInbound returns the command line that retries the kept requests of an inbound endpoint.
func RetryInbound(endpoint, tenant string) string {
	return "edgerelay inbound retry " + endpoint + tenantFlag(tenant)
}

// Dismiss returns the command line that dismisses a silence.
func Dismiss(id, tenant string) string {
	return "edgerelay doctor --dismiss " + id + tenantFlag(tenant)
}

// Problems returns the command line that lists the webhooks with a problem.
func Problems(tenant string) string {
	return "edgerelay webhooks list --status problem" + tenantFlag(tenant)
}

// Replay returns the command line that sends a webhook's failures since a time (unix ms).
func Replay(webhookID, tenant string, since int64) string {
	return resendSince(webhookID, tenant, "--failed", since)
}

// Failures returns the command line that lists a webhook's failures.
func Failures(webhookID, tenant string) string {
	return "edgerelay webhooks failures " + webhookID + tenantFlag(tenant)
}

// AutoReplay returns the command line that turns on automatic replays for a webhook.
func AutoReplay(webhookID, tenant string) string {
	return "edgerelay webhooks update " + webhookID + " --auto-replay" + tenantFlag(tenant)
}

// GiveUp returns the command line that gives up the delivery of an event. An event id needs no quotes.
func GiveUp(webhookID, tenant, eventID string) string {
	if strings.HasPrefix(eventID, "-") { // it would be read as a flag
		return "edgerelay webhooks give-up " + webhookID + tenantFlag(tenant) + " -- " + eventID
	}
	return "edgerelay webhooks give-up " + webhookID + " " + eventID + tenantFlag(tenant)
}

// TryNow returns the command line that attempts a webhook's waiting deliveries at once.
func TryNow(webhookID, tenant string) string {
	return "edgerelay webhooks resend " + webhookID + " --waiting" + tenantFlag(tenant)
}

// Release returns the command line that ends the quarantine of a webhook's plugin.
func Release(webhookID, tenant, plugin string) string {
	return "edgerelay plugins release " + webhookID + " " + plugin + tenantFlag(tenant)
}

// UploadAgain returns the CLI commands that upload a version of a script as the plugin's newest version.
func UploadAgain(tenant, version string) string {
	flag := tenantFlag(tenant)
	return "edgerelay plugins pull " + version + flag + " && edgerelay plugins push " + version + ".js" + flag
}

func tenantFlag(tenant string) string {
	if tenant == "" || tenant == relay.DefaultTenant.Name {
		return ""
	}
	return " --tenant " + tenant
}
