package relay

import "strings"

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

// ReplayCommand returns the command line that replays a webhook's failures since a time (unix ms).
func ReplayCommand(webhookID, tenant string, since int64) string {
	return "edgerelay webhooks replay " + webhookID + " --since " + FormatTime(since/1000) + storeFlag(tenant)
}

// FailuresCommand returns the command line that lists a webhook's failures.
func FailuresCommand(webhookID, tenant string) string {
	return "edgerelay webhooks failures " + webhookID + storeFlag(tenant)
}

// RetryCommand returns the command line that gives a webhook the schedule of a preset.
func RetryCommand(webhookID, tenant, preset string) string {
	return "edgerelay webhooks update " + webhookID + " --retry " + preset + storeFlag(tenant)
}

// AutoReplayCommand returns the command line that turns on automatic replays for a webhook.
func AutoReplayCommand(webhookID, tenant string) string {
	return "edgerelay webhooks update " + webhookID + " --auto-replay" + storeFlag(tenant)
}

// GiveUpCommand returns the command line that gives up the delivery of an event. An event id needs no quotes.
func GiveUpCommand(webhookID, tenant, eventID string) string {
	if strings.HasPrefix(eventID, "-") { // it would be read as a flag
		return "edgerelay webhooks give-up " + webhookID + storeFlag(tenant) + " -- " + eventID
	}
	return "edgerelay webhooks give-up " + webhookID + " " + eventID + storeFlag(tenant)
}

// TryNowCommand returns the command line that attempts a webhook's waiting deliveries at once.
func TryNowCommand(webhookID, tenant string) string {
	return "edgerelay webhooks try-now " + webhookID + storeFlag(tenant)
}

// CurrentPluginsCommand returns the command line that moves waiting deliveries to a webhook's current plugins.
func CurrentPluginsCommand(webhookID, tenant string) string {
	return "edgerelay webhooks use-current-plugins " + webhookID + storeFlag(tenant)
}

// ReleaseCommand returns the command line that ends the quarantine of a webhook's plugin.
func ReleaseCommand(webhookID, tenant, plugin string) string {
	return "edgerelay plugins release " + webhookID + " " + plugin + storeFlag(tenant)
}

// UploadAgainCommand returns the CLI commands that upload a version of a script as the plugin's newest version.
func UploadAgainCommand(tenant, version string) string {
	store := storeFlag(tenant)
	return "edgerelay plugins pull " + version + store + " && edgerelay plugins push " + version + ".js" + store
}

func storeFlag(tenant string) string {
	if tenant == "" || tenant == DefaultTenant.Name {
		return ""
	}
	return " --tenant " + tenant
}
