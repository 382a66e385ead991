package api

import (
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/attempts"
	"github.com/omnisales/edgerelay/relay/internal/api/audit"
	"github.com/omnisales/edgerelay/relay/internal/api/budget"
	"github.com/omnisales/edgerelay/relay/internal/api/cluster"
	"github.com/omnisales/edgerelay/relay/internal/api/customers"
	"github.com/omnisales/edgerelay/relay/internal/api/events"
	"github.com/omnisales/edgerelay/relay/internal/api/eventtypes"
	"github.com/omnisales/edgerelay/relay/internal/api/expiries"
	"github.com/omnisales/edgerelay/relay/internal/api/failures"
	"github.com/omnisales/edgerelay/relay/internal/api/inbounds"
	"github.com/omnisales/edgerelay/relay/internal/api/jobs"
	"github.com/omnisales/edgerelay/relay/internal/api/keys"
	"github.com/omnisales/edgerelay/relay/internal/api/live"
	"github.com/omnisales/edgerelay/relay/internal/api/plan"
	"github.com/omnisales/edgerelay/relay/internal/api/plugins"
	"github.com/omnisales/edgerelay/relay/internal/api/portal"
	"github.com/omnisales/edgerelay/relay/internal/api/probes"
	"github.com/omnisales/edgerelay/relay/internal/api/problems"
	"github.com/omnisales/edgerelay/relay/internal/api/publishing"
	"github.com/omnisales/edgerelay/relay/internal/api/sessions"
	"github.com/omnisales/edgerelay/relay/internal/api/settings"
	"github.com/omnisales/edgerelay/relay/internal/api/stats"
	"github.com/omnisales/edgerelay/relay/internal/api/tenants"
	"github.com/omnisales/edgerelay/relay/internal/api/waits"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/api/webhooks"
)

// route is an HTTP method of a path, with the properties that are checked before its handler runs.
type route struct {
	method, path string // {id} and {name} each match one segment
	handler      handlerFunc
	public       bool        // needs no API key
	body         int         // maximum size of the body in bytes; 0: no body
	bodyKind     budget.Kind // which of its tenant's limits a large body waits for
	types        []string    // accepted media types of the body
	query        []string    // accepted parameters, in addition to tenant
	role         relay.Role
	monitor      bool   // also for keys with the role monitor
	customer     bool   // also for customers, who see only what belongs to their own webhooks
	audit        string // action name in the audit log, if the request changes something
	healthCheck  bool   // a 503 response is not an error to log
	keyIsEventID bool   // the Idempotency-Key is the id of an event
	personal     bool   // the body has personal data, so not even its digest is stored for an Idempotency-Key
	allowStale   bool   // also works while the node has no metadata lease
	anyQuery     bool   // an OpenID provider may add any parameter
	ofDeleted    bool   // an admin may name a tenant that was deleted
	ofPattern    bool   // the path is fixed, but the route is that of a pattern that matches it
}

// permits reports whether keys with a role may use the route.
func (r *route) permits(role relay.Role) bool {
	return role.Allows(r.role) || r.monitor && role == relay.RoleMonitor || r.customer && role == relay.RoleCustomer
}

// handlerFunc writes the response to an admitted request, or returns the error to respond with.
type handlerFunc func(r *web.Request) error

// service is the Service of a resource's package. H is its Handler, whose creation allocates nothing.
type service[H any] interface {
	For(r *web.Request) H
}

// on returns the handlerFunc that calls a method of a resource's handler.
func on[H any](s service[H], method func(H) error) handlerFunc {
	return func(r *web.Request) error { return method(s.For(r)) }
}

// onWebhook is like on, for a method that gets the webhook in the path.
func onWebhook[H any](s service[H], method func(H, *relay.Webhook) error) handlerFunc {
	return func(r *web.Request) error {
		w, err := r.FindWebhook()
		if err != nil {
			return err
		}
		return method(s.For(r), w)
	}
}

// onLog is like onWebhook, but the webhook may have been deleted.
func onLog[H any](s service[H], method func(H, *relay.Webhook) error) handlerFunc {
	return func(r *web.Request) error {
		w, err := r.FindWebhookOrDeleted()
		if err != nil {
			return err
		}
		return method(s.For(r), w)
	}
}

// onAllWebhooks is like onWebhook, for a path without a webhook. The method gets nil.
func onAllWebhooks[H any](s service[H], method func(H, *relay.Webhook) error) handlerFunc {
	return func(r *web.Request) error { return method(s.For(r), nil) }
}

// Values of route.role.
const (
	admin   = relay.RoleAdmin
	manage  = relay.RoleManage
	support = relay.RoleSupport
	send    = relay.RoleSend
	read    = relay.RoleRead
)

var (
	asJSON  = []string{"application/json"}
	asBatch = []string{"application/json", "application/x-ndjson"}
	paged   = []string{"limit", "cursor"}

	logFilters = []string{
		"status", "event", "event_id", "response_code", "text", "since", "until", "plugin_bodies",
	}
	failureFilters = []string{"status", "event", "response_code", "error", "since", "until"}
)

// routes returns all routes of the public API.
func routes(opt *Options, s *resources) []route {
	eventBody := web.EventBody(opt.MaxEventBytes)
	return []route{
		{method: "GET", path: "/healthz", handler: on(s.probes, probes.Handler.Healthy),
			public: true, healthCheck: true},
		{method: "GET", path: "/readyz", handler: on(s.probes, probes.Handler.Ready), public: true, healthCheck: true},
		{method: "GET", path: "/metrics", handler: on(s.probes, probes.Handler.Metrics),
			role: read, monitor: true, allowStale: true},
		{method: "GET", path: "/api/cluster", handler: on(s.cluster, cluster.Handler.Get),
			role: admin, monitor: true, allowStale: true},
		{method: "GET", path: "/api/cluster/backup", handler: on(s.cluster, cluster.Handler.Backup),
			role: admin, query: []string{"no_events"}, audit: "cluster.backup"},
		{method: "POST", path: "/api/cluster/confirm-backup", handler: on(s.cluster, cluster.Handler.ConfirmBackup),
			role: admin, body: web.SmallBody, types: asJSON, audit: "cluster.confirm_backup"},
		{method: "POST", path: "/api/cluster/verify", handler: on(s.cluster, cluster.Handler.Verify),
			role: admin, body: web.SmallBody, types: asJSON, audit: "cluster.verify"},
		{method: "POST", path: "/api/cluster/rebalance", handler: on(s.cluster, cluster.Handler.Rebalance),
			role: admin, audit: "cluster.rebalance"},
		{method: "POST", path: "/api/cluster/confirm-clock", handler: on(s.cluster, cluster.Handler.ConfirmClock),
			role: admin, audit: "cluster.confirm_clock"},
		{method: "POST", path: "/api/cluster/pause", handler: on(s.cluster, cluster.Handler.Pause),
			role: admin, audit: "cluster.pause"},
		{method: "POST", path: "/api/cluster/resume", handler: on(s.cluster, cluster.Handler.Resume),
			role: admin, audit: "cluster.resume"},
		{method: "POST", path: "/api/cluster/rotate-secret-key",
			handler: on(s.cluster, cluster.Handler.RotateSecretKey), role: admin, body: web.SmallBody, types: asJSON,
			audit: "cluster.rotate_secret_key"},
		{method: "DELETE", path: "/api/cluster/nodes/{id}", handler: on(s.cluster, cluster.Handler.RemoveNode),
			role: admin, query: []string{"force"}, audit: "cluster.remove"},
		{method: "POST", path: "/api/cluster/nodes/{id}/drain", handler: on(s.cluster, cluster.Handler.Drain),
			role: admin, audit: "cluster.drain"},
		{method: "POST", path: "/api/cluster/nodes/{id}/undrain", handler: on(s.cluster, cluster.Handler.Undrain),
			role: admin, audit: "cluster.undrain"},
		{method: "POST", path: "/api/cluster/partitions", handler: on(s.cluster, cluster.Handler.Repartition),
			role: admin, body: web.SmallBody, types: asJSON, audit: "cluster.partitions"},
		{method: "POST", path: "/api/cluster/replicas", handler: on(s.cluster, cluster.Handler.SetReplicas),
			role: admin, body: web.SmallBody, types: asJSON, audit: "cluster.replicas"},
		{method: "POST", path: "/api/cluster/leader-zones", handler: on(s.cluster, cluster.Handler.SetLeaderZones),
			role: admin, body: web.SmallBody, types: asJSON, audit: "cluster.leader_zones"},
		{method: "POST", path: "/api/cluster/repair", handler: on(s.cluster, cluster.Handler.Repair),
			role: admin, body: web.SmallBody, types: asJSON, audit: "cluster.repair"},
		{method: "POST", path: "/api/cluster/partitions/{id}/transfer",
			handler: on(s.cluster, cluster.Handler.Transfer), role: admin, body: web.SmallBody, types: asJSON,
			audit: "cluster.transfer"},
		{method: "GET", path: "/api/openapi.json", handler: on(s.pages, pageHandler.showDocument), public: true},
		{method: "GET", path: "/api/docs", handler: s.pages.showPage("page.html", "text/html; charset=utf-8"),
			public: true},
		{method: "GET", path: "/api/docs/page.js",
			handler: s.pages.showPage("page.js", "text/javascript; charset=utf-8"), public: true},
		{method: "GET", path: "/api/docs/page.css", handler: s.pages.showPage("page.css", "text/css; charset=utf-8"),
			public: true},
		{method: "GET", path: "/docs", handler: on(s.pages, pageHandler.showManual),
			public: true, query: []string{"q"}},
		{method: "GET", path: "/docs/{name}", handler: on(s.pages, pageHandler.showManual), public: true},

		{method: "GET", path: "/api/webhooks", handler: on(s.webhooks, webhooks.Handler.List),
			role: read, customer: true, query: append(paged, "text", "status", "summary", "state", "customer")},
		{method: "POST", path: "/api/webhooks", handler: on(s.webhooks, webhooks.Handler.Create),
			role: manage, customer: true, body: web.WebhookBody, types: asJSON, audit: "webhook.create"},
		{method: "GET", path: "/api/webhooks/{id}", handler: onWebhook(s.webhooks, webhooks.Handler.Get),
			role: read, customer: true},
		{method: "PUT", path: "/api/webhooks/{id}", handler: on(s.webhooks, webhooks.Handler.Update),
			role: manage, customer: true, body: web.WebhookBody, types: asJSON, audit: "webhook.change"},
		{method: "PATCH", path: "/api/webhooks/{id}", handler: on(s.webhooks, webhooks.Handler.Update),
			role: manage, customer: true, body: web.WebhookBody, types: asJSON, audit: "webhook.change"},
		{method: "DELETE", path: "/api/webhooks/{id}", handler: onWebhook(s.webhooks, webhooks.Handler.Delete),
			role: manage, customer: true, audit: "webhook.delete"},
		{method: "GET", path: "/api/deleted-webhooks", handler: on(s.webhooks, webhooks.Handler.ListDeleted),
			role: read, customer: true, query: append(paged, "text")},
		{method: "GET", path: "/api/webhooks/{id}/logs", handler: onLog(s.attempts, attempts.Handler.List),
			role: read, customer: true, query: append(paged, logFilters...)},
		{method: "GET", path: "/api/webhooks/{id}/stats", handler: onWebhook(s.stats, stats.Handler.Get),
			role: read, customer: true, query: []string{"window", "since", "until"}},
		{method: "POST", path: "/api/webhooks/{id}/test", handler: onWebhook(s.webhooks, webhooks.Handler.Test),
			role: manage, customer: true, body: web.SmallBody, types: asJSON, audit: "webhook.test"},
		{method: "GET", path: "/api/webhooks/{id}/replay", handler: onWebhook(s.failures, failures.Handler.List),
			role: read, customer: true, query: append(paged, failureFilters...)},
		{method: "GET", path: "/api/webhooks/{id}/replay/causes",
			handler: onWebhook(s.failures, failures.Handler.ListCauses), role: read, customer: true,
			query: failureFilters},
		{method: "POST", path: "/api/webhooks/{id}/replay", handler: onWebhook(s.failures, failures.Handler.Replay),
			role: support, customer: true, body: web.WebhookBody, types: asJSON, audit: "webhook.replay"},
		{method: "POST", path: "/api/webhooks/{id}/resend", handler: onWebhook(s.events, events.Handler.Resend),
			role: support, customer: true, body: web.SmallBody, types: asJSON, audit: "webhook.resend"},
		{method: "POST", path: "/api/webhooks/{id}/skip", handler: onWebhook(s.events, events.Handler.Skip),
			role: support, body: web.SmallBody, types: asJSON, audit: "webhook.skip"},
		{method: "POST", path: "/api/webhooks/{id}/try-now", handler: onWebhook(s.waits, waits.Handler.TryNow),
			role: support, customer: true, audit: "webhook.try_now"},
		{method: "POST", path: "/api/webhooks/{id}/dismiss", handler: onWebhook(s.failures, failures.Handler.Dismiss),
			role: support, customer: true, body: web.WebhookBody, types: asJSON, audit: "webhook.dismiss"},
		{method: "POST", path: "/api/failures/dismiss", handler: onAllWebhooks(s.failures, failures.Handler.Dismiss),
			role: support, body: web.SmallBody, types: asJSON, audit: "failures.dismiss"},
		{method: "POST", path: "/api/webhooks/{id}/give-up", handler: onWebhook(s.events, events.Handler.GiveUp),
			role: manage, body: web.SmallBody, types: asJSON, audit: "webhook.give_up"},
		{method: "GET", path: "/api/webhooks/{id}/jobs", handler: onWebhook(s.jobs, jobs.Handler.List),
			role: read, customer: true, query: paged},
		{method: "GET", path: "/api/failures", handler: onAllWebhooks(s.failures, failures.Handler.List),
			role: read, query: append(paged, failureFilters...)},
		{method: "GET", path: "/api/failures/causes", handler: onAllWebhooks(s.failures, failures.Handler.ListCauses),
			role: read, query: failureFilters},
		{method: "POST", path: "/api/failures/replay", handler: onAllWebhooks(s.failures, failures.Handler.Replay),
			role: support, body: web.SmallBody, types: asJSON, audit: "failures.replay"},
		{method: "GET", path: "/api/jobs", handler: onAllWebhooks(s.jobs, jobs.Handler.List), role: read, query: paged},
		{method: "GET", path: "/api/stats", handler: on(s.stats, stats.Handler.Totals),
			role: read, query: []string{"window", "since", "until", "all_tenants"}},
		{method: "GET", path: "/api/outages", handler: on(s.problems, problems.Handler.ListOutages),
			role: read, query: append(paged, "webhook_id")},
		{method: "GET", path: "/api/problems", handler: on(s.problems, problems.Handler.List),
			role: read, query: append(paged, "webhook_id", "limited", "own")},
		{method: "GET", path: "/api/attention", handler: on(s.problems, problems.Handler.ListConcerns),
			role: read, query: []string{"webhooks"}},
		{method: "DELETE", path: "/api/attention/{id}", handler: on(s.problems, problems.Handler.DismissConcern),
			role: support, audit: "event.dismiss_silence"},
		{method: "GET", path: "/api/refused-events", handler: on(s.problems, problems.Handler.GetRefused), role: read},
		{method: "DELETE", path: "/api/refused-events", handler: on(s.problems, problems.Handler.DismissRefused),
			role: support, audit: "event.dismiss_refused"},
		{method: "GET", path: "/api/webhooks/{id}/unsent", handler: onWebhook(s.problems, problems.Handler.GetUnsent),
			role: read, customer: true},
		{method: "DELETE", path: "/api/webhooks/{id}/unsent", role: support, customer: true,
			handler: onWebhook(s.webhooks, webhooks.Handler.DismissUnsent), audit: "webhook.dismiss_unsent"},
		{method: "POST", path: "/api/webhooks/{id}/unsent/resend", role: support, customer: true,
			handler: onWebhook(s.events, events.Handler.ResendUnsent), body: web.SmallBody, types: asJSON,
			audit: "webhook.resend"},
		{method: "GET", path: "/api/jobs/{id}", handler: on(s.jobs, jobs.Handler.Get), role: read, customer: true},
		{method: "DELETE", path: "/api/jobs/{id}", handler: on(s.jobs, jobs.Handler.Cancel),
			role: support, customer: true, audit: "job.cancel"},
		{method: "POST", path: "/api/webhooks/{id}/secret/rotate",
			handler: on(s.webhooks, webhooks.Handler.RotateSecret), role: manage, customer: true, body: web.SmallBody,
			types: asJSON, audit: "webhook.rotate_secret"},
		{method: "POST", path: "/api/webhooks/{id}/plugins/{name}/release",
			handler: onWebhook(s.webhooks, webhooks.Handler.ReleasePlugin), role: manage, audit: "plugin.release"},

		{method: "POST", path: "/api/events", handler: on(s.publishing, publishing.Handler.Publish),
			role: send, body: eventBody, bodyKind: budget.Event, types: asJSON, keyIsEventID: true},
		{method: "GET", path: "/api/events", handler: on(s.events, events.Handler.List),
			role: read, customer: true,
			query: append(paged, "event", "event_id", "since", "until", "status", "webhook_id", "customer", "text",
				"ref", "summary")},
		{method: "POST", path: "/api/events/batch", handler: on(s.publishing, publishing.Handler.PublishBatch),
			role: send, body: web.BatchBody, bodyKind: budget.Batch, types: asBatch, keyIsEventID: true},
		{method: "GET", path: "/api/events/stream", handler: on(s.live, live.Handler.Subscribe),
			role: read, query: []string{"event", "webhook_id", "kind", "last_event_id"}},
		{method: "GET", path: "/api/events/{id}", handler: on(s.events, events.Handler.Get),
			role: read, query: []string{"ordering_key", "webhook_id"}},
		{method: "DELETE", path: "/api/events/{id}/data", handler: on(s.events, events.Handler.EraseData),
			role: manage, query: []string{"ordering_key"}, audit: "event.erase", ofDeleted: true},
		{method: "POST", path: "/api/events/erase", handler: on(s.events, events.Handler.EraseReference),
			role: manage, body: web.SmallBody, types: asJSON, audit: "event.erase_reference", ofDeleted: true,
			personal: true},
		{method: "GET", path: "/api/retention", handler: on(s.stats, stats.Handler.Retention), role: read},

		{method: "GET", path: "/api/inbound", handler: on(s.inbounds, inbounds.Handler.List), role: read, query: paged},
		{method: "POST", path: "/api/inbound", handler: on(s.inbounds, inbounds.Handler.Create),
			role: manage, body: web.SmallBody, types: asJSON, audit: "inbound.create"},
		{method: "GET", path: "/api/inbound/{id}", handler: s.inbounds.On(inbounds.Handler.Get), role: read},
		{method: "PUT", path: "/api/inbound/{id}", handler: s.inbounds.On(inbounds.Handler.Update),
			role: manage, body: web.SmallBody, types: asJSON, audit: "inbound.change"},
		{method: "PATCH", path: "/api/inbound/{id}", handler: s.inbounds.On(inbounds.Handler.Update),
			role: manage, body: web.SmallBody, types: asJSON, audit: "inbound.change"},
		{method: "DELETE", path: "/api/inbound/{id}", handler: s.inbounds.On(inbounds.Handler.Delete),
			role: manage, audit: "inbound.delete"},
		{method: "POST", path: "/api/inbound/{id}/test", handler: s.inbounds.On(inbounds.Handler.Test),
			role: manage, body: eventBody + 2*opt.MaxModuleBytes, types: asJSON},
		{method: "POST", path: "/api/inbound/{id}/retry", handler: s.inbounds.On(inbounds.Handler.Retry),
			role: manage, body: web.SmallBody, types: asJSON, audit: "inbound.retry"},
		{method: "GET", path: "/api/inbound/{id}/kept", handler: s.inbounds.On(inbounds.Handler.ListKept),
			role: read, query: paged},
		{method: "GET", path: "/api/inbound/{id}/requests", handler: s.inbounds.On(inbounds.Handler.ListRequests),
			role: read},

		{method: "GET", path: "/api/plugins", handler: on(s.plugins, plugins.Handler.List), role: read, query: paged},
		{method: "POST", path: "/api/plugins", handler: on(s.plugins, plugins.Handler.Push),
			role: manage, body: opt.MaxModuleBytes, types: plugins.AsModule,
			query: []string{"name", "event", "on_failed_trial"}, audit: "plugin.push"},
		{method: "GET", path: "/api/plugins/{name}", handler: on(s.plugins, plugins.Handler.Get), role: read},
		{method: "DELETE", path: "/api/plugins/{name}", handler: on(s.plugins, plugins.Handler.Delete),
			role: manage, audit: "plugin.delete"},
		{method: "GET", path: "/api/plugins/{name}/versions", handler: on(s.plugins, plugins.Handler.ListVersions),
			role: read, query: paged},
		{method: "GET", path: "/api/plugins/{name}/module", handler: on(s.plugins, plugins.Handler.Pull), role: manage},
		{method: "POST", path: "/api/webhooks/{id}/filter/test",
			handler: onWebhook(s.webhooks, webhooks.Handler.TestFilter), role: manage, body: eventBody, types: asJSON},
		{method: "POST", path: "/api/webhooks/{id}/preview", handler: onWebhook(s.webhooks, webhooks.Handler.Preview),
			role: manage, body: web.WebhookBody, types: asJSON},
		{method: "POST", path: "/api/plugins/{name}/preview", handler: on(s.plugins, plugins.Handler.Preview),
			role: manage, body: opt.MaxModuleBytes, types: plugins.AsModule, query: []string{"event"}},
		{method: "POST", path: "/api/plugins/test", handler: on(s.plugins, plugins.Handler.TestCode),
			role: manage, body: eventBody + 2*opt.MaxModuleBytes, types: asJSON},
		{method: "POST", path: "/api/plugins/{name}/test", handler: on(s.plugins, plugins.Handler.Test),
			role: manage, body: eventBody, types: asJSON},

		{method: "POST", path: "/api/plan", handler: on(s.plan, plan.Handler.Create),
			role: manage, body: plan.MaxBody, types: asJSON},
		{method: "GET", path: "/api/settings", handler: on(s.settings, settings.Handler.Get), role: read},
		{method: "PUT", path: "/api/settings", handler: on(s.settings, settings.Handler.Update),
			role: manage, body: web.SmallBody, types: asJSON, audit: "settings.change"},
		{method: "PATCH", path: "/api/settings", handler: on(s.settings, settings.Handler.Update),
			role: manage, body: web.SmallBody, types: asJSON, audit: "settings.change"},
		{method: "GET", path: "/api/tenants", handler: on(s.tenants, tenants.Handler.List),
			role: admin, query: append(paged, "text")},
		{method: "POST", path: "/api/tenants", handler: on(s.tenants, tenants.Handler.Create),
			role: admin, body: web.SmallBody, types: asJSON, audit: "store.create"},
		{method: "DELETE", path: "/api/tenants/{id}", handler: on(s.tenants, tenants.Handler.Delete),
			role: admin, audit: "store.delete"},
		{method: "GET", path: "/api/customers", handler: on(s.customers, customers.Handler.List),
			role: read, query: append(paged, "text", "status")},
		{method: "GET", path: "/api/portal-links", handler: on(s.portal, portal.Handler.ListLinks),
			role: manage, query: append(paged, "customer")},
		{method: "POST", path: "/api/portal-links", handler: on(s.portal, portal.Handler.CreateLink),
			role: manage, body: web.SmallBody, types: asJSON, audit: "portal_link.create"},
		{method: "DELETE", path: "/api/portal-links/{id}", handler: on(s.portal, portal.Handler.DeleteLink),
			role: manage, audit: "portal_link.delete"},
		{method: "GET", path: "/api/expiries", handler: expiries.List, role: read, query: append(paged, "all_tenants")},
		{method: "GET", path: "/api/keys", handler: on(s.keys, keys.Handler.List), role: admin, query: paged},
		{method: "POST", path: "/api/keys", handler: on(s.keys, keys.Handler.Create),
			role: admin, body: web.SmallBody, types: asJSON, audit: "key.create"},
		{method: "DELETE", path: "/api/keys/{id}", handler: on(s.keys, keys.Handler.Delete),
			role: admin, audit: "key.delete"},
		{method: "GET", path: "/api/audit", handler: on(s.audit, audit.Handler.List),
			role: admin, query: append(paged, "actor", "since", "until")},

		{method: "GET", path: "/api/retry-presets", handler: on(s.settings, settings.Handler.ListRetryPresets),
			role: read, customer: true},
		{method: "GET", path: "/api/event-types", handler: on(s.eventTypes, eventtypes.Handler.List),
			role: read, customer: true, query: append(paged, "expected")},
		{method: "GET", path: "/api/event-types/{id}", handler: on(s.eventTypes, eventtypes.Handler.Get),
			role: read, customer: true},
		{method: "PUT", path: "/api/event-types/{id}", handler: on(s.eventTypes, eventtypes.Handler.Put),
			role: manage, body: web.TypeBody, types: asJSON, audit: "event_type.put"},
		{method: "POST", path: "/api/event-types/preview", handler: on(s.eventTypes, eventtypes.Handler.Preview),
			role: manage, body: web.TypeBody, types: asJSON},
		{method: "DELETE", path: "/api/event-types/{id}", handler: on(s.eventTypes, eventtypes.Handler.Delete),
			role: manage, audit: "event_type.delete"},
	}
}

// storeRoutes returns the routes of tenants under the path that the Go client of 0.6.0 calls. They are not documented.
func storeRoutes(public []route) (copies []route) {
	for _, to := range public {
		if rest, ok := strings.CutPrefix(to.path, "/api/tenants"); ok {
			to.path = "/api/stores" + rest
			copies = append(copies, to)
		}
	}
	return copies
}

// sessionRoutes returns the routes that only the admin UI uses. Programs send their key instead.
func sessionRoutes(s *resources) []route {
	return []route{
		// allowStale is set because the cluster page must work without a metadata lease.
		{method: "GET", path: "/webhooks/session", handler: on(s.sessions, sessions.Handler.Get),
			role: read, customer: true, allowStale: true},
		{method: "POST", path: "/webhooks/session", handler: on(s.sessions, sessions.Handler.SignIn),
			public: true, body: web.SmallBody, types: asJSON, keyIsEventID: true},
		{method: "DELETE", path: "/webhooks/session", handler: on(s.sessions, sessions.Handler.SignOut),
			role: read},
		{method: "GET", path: "/webhooks/session/methods", handler: on(s.sessions, sessions.Handler.Methods),
			public: true},
		{method: "GET", path: sessions.StartPath, handler: on(s.sessions, sessions.Handler.Start),
			public: true, anyQuery: true},
		{method: "GET", path: sessions.CallbackPath, handler: on(s.sessions, sessions.Handler.Callback),
			public: true, anyQuery: true},
	}
}
