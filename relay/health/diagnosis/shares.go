package diagnosis

import (
	"cmp"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/health/concern"
)

// whenExceeded says for each resource what it is, what happens beyond the share, and what helps.
var whenExceeded = map[relay.Resource]explanation{
	relay.ResourceSlots: {
		"requests to receivers, so its deliveries waited",
		"Look for receivers that hang, or raise --max-in-flight and --max-in-flight-per-host",
	},
	relay.ResourceBacklog: {
		"waiting deliveries, so its events, resends or system events were refused",
		"Repair, resume or delete its webhooks that have a backlog, or raise --max-backlog",
	},
	relay.ResourcePublishQueue: {"the publish queue, so its events were refused", "Publish more slowly, or add nodes"},
	relay.ResourceStreams:      {"event streams, so new ones were refused", "Close some, or raise --max-streams"},
	relay.ResourcePluginTime:   {"plugin time, so the logs that it read lacked request bodies", ""},
	relay.ResourceDetails: {
		"stored details, so failed attempts were logged without their responses", "Repair or pause its failing webhooks",
	},
	relay.ResourceRequests: {"API requests in progress, so new ones were refused", ""},
	relay.ResourceLinks:    {"portal links, so new ones were refused", "Create links with an earlier expires_at"},
}

// shares names the tenants and customers that have exceeded a share.
func (f *findings) shares(exceeded []ExceededShare) {
	for _, e := range exceeded {
		who := "tenant " + e.TenantName
		if e.Customer != "" {
			who = "customer " + e.Customer + " of " + who
		}

		what := whenExceeded[e.Resource]
		message := "at " + timeText(e.At) + ", " + who + " exceeded its share of " + cmp.Or(what.text, string(e.Resource))
		*f = append(*f, Finding{
			Check: "shares", Severity: concern.SeverityNotice,
			Message: message, Remedy: what.remedy, Tenant: e.TenantName,
		})
	}
}
