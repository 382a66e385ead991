package api

import (
	"github.com/omnisales/edgerelay/relay"
)

// route is an HTTP method of a path, with the properties that are checked before its handler runs.
type route struct {
	method, path string // {id} and {name} each match one segment
	handler      handlerFunc
	public       bool     // needs no API key
	body         int      // maximum size of the body in bytes; 0: no body
	types        []string // accepted media types of the body
	query        []string // accepted parameters, in addition to store
	role         relay.Role
	monitor      bool   // also for keys with the role monitor
	customer     bool   // also for customers, who see only what belongs to their own webhooks
	audit        string // action name in the audit log, if the request changes something
	healthCheck  bool   // a 503 response is not an error to log
	keyIsEventID bool   // the Idempotency-Key is the id of an event
	personal     bool   // the body has personal data, so not even its digest is stored for an Idempotency-Key
	allowStale   bool   // also works while the node has no metadata lease
	ofDeleted    bool   // an admin may name a tenant that was deleted
	ofPattern    bool   // the path is fixed, but the route is that of a pattern that matches it
}

// permits reports whether keys with a role may use the route.
func (r *route) permits(role relay.Role) bool {
	return role.Allows(r.role) || r.monitor && role == relay.RoleMonitor || r.customer && role == relay.RoleCustomer
}

// handlerFunc writes the response to an admitted request, or returns the error to respond with.
type handlerFunc func(r *request) error

// resourceHandler is the form of webhookHandler, eventHandler and the others: a request with the methods of one
// resource. Creating one allocates nothing.
type resourceHandler interface{ ~struct{ *request } }

// on returns the handlerFunc that calls a method of a resource's handler.
func on[H resourceHandler](method func(H) error) handlerFunc {
	return func(r *request) error { return method(H{r}) }
}

// onWebhook is like on, for a method that gets the webhook in the path.
func onWebhook[H resourceHandler](method func(H, *relay.Webhook) error) handlerFunc {
	return func(r *request) error {
		w, err := webhookHandler{r}.find()
		if err != nil {
			return err
		}
		return method(H{r}, w)
	}
}

// Maximum body sizes, in bytes.
const (
	smallBody   = 64 << 10
	webhookBody = 256 << 10
	batchBody   = 8 << 20
)

// Values of route.role.
const (
	everyone = relay.Role("") // any valid key, except those with the role monitor
	admin    = relay.RoleAdmin
	manage   = relay.RoleManage
	support  = relay.RoleSupport
	publish  = relay.RolePublish
	read     = relay.RoleRead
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
func routes(opt *Options) []route {
	eventBody := 2*opt.MaxEventBytes + 64<<10 // white space and escape sequences are removed later
	return []route{
		{method: "GET", path: "/healthz", handler: on(nodeHandler.healthy), public: true, healthCheck: true},
		{method: "GET", path: "/readyz", handler: on(nodeHandler.ready), public: true, healthCheck: true},
		{method: "GET", path: "/metrics", handler: on(nodeHandler.metrics),
			role: read, monitor: true, allowStale: true},
		{method: "GET", path: "/api/cluster", handler: on(clusterHandler.get),
			role: admin, monitor: true, allowStale: true},
		{method: "GET", path: "/api/cluster/backup", handler: on(clusterHandler.backup),
			role: admin, audit: "cluster.backup"},
		{method: "POST", path: "/api/cluster/confirm-backup", handler: on(clusterHandler.confirmBackup),
			role: admin, body: smallBody, types: asJSON, audit: "cluster.confirm_backup"},
		{method: "POST", path: "/api/cluster/verify", handler: on(clusterHandler.verify),
			role: admin, body: smallBody, types: asJSON, audit: "cluster.verify"},
		{method: "POST", path: "/api/cluster/rebalance", handler: on(clusterHandler.rebalance),
			role: admin, audit: "cluster.rebalance"},
		{method: "POST", path: "/api/cluster/confirm-clock", handler: on(clusterHandler.confirmClock),
			role: admin, audit: "cluster.confirm_clock"},
		{method: "POST", path: "/api/cluster/pause", handler: on(clusterHandler.pause),
			role: admin, audit: "cluster.pause"},
		{method: "POST", path: "/api/cluster/resume", handler: on(clusterHandler.resume),
			role: admin, audit: "cluster.resume"},
		{method: "POST", path: "/api/cluster/rotate-secret-key", handler: on(clusterHandler.rotateSecretKey),
			role: admin, body: smallBody, types: asJSON, audit: "cluster.rotate_secret_key"},
		{method: "DELETE", path: "/api/cluster/nodes/{id}", handler: on(clusterHandler.removeNode),
			role: admin, query: []string{"force"}, audit: "cluster.remove"},
		{method: "POST", path: "/api/cluster/nodes/{id}/drain", handler: on(clusterHandler.drain),
			role: admin, audit: "cluster.drain"},
		{method: "POST", path: "/api/cluster/nodes/{id}/undrain", handler: on(clusterHandler.undrain),
			role: admin, audit: "cluster.undrain"},
		{method: "POST", path: "/api/cluster/partitions", handler: on(clusterHandler.repartition),
			role: admin, body: smallBody, types: asJSON, audit: "cluster.partitions"},
		{method: "POST", path: "/api/cluster/replicas", handler: on(clusterHandler.setReplicas),
			role: admin, body: smallBody, types: asJSON, audit: "cluster.replicas"},
		{method: "POST", path: "/api/cluster/repair", handler: on(clusterHandler.repair),
			role: admin, body: smallBody, types: asJSON, audit: "cluster.repair"},
		{method: "POST", path: "/api/cluster/partitions/{id}/transfer", handler: on(clusterHandler.transfer),
			role: admin, body: smallBody, types: asJSON, audit: "cluster.transfer"},
		{method: "GET", path: "/api/openapi.json", handler: on(pageHandler.showDocument), public: true},
		{method: "GET", path: "/api/docs", handler: showPage("page.html", "text/html; charset=utf-8"), public: true},
		{method: "GET", path: "/api/docs/page.js", handler: showPage("page.js", "text/javascript; charset=utf-8"),
			public: true},
		{method: "GET", path: "/api/docs/page.css", handler: showPage("page.css", "text/css; charset=utf-8"),
			public: true},
		{method: "GET", path: "/docs", handler: on(pageHandler.showManual), public: true, query: []string{"q"}},
		{method: "GET", path: "/docs/{name}", handler: on(pageHandler.showManual), public: true},

		{method: "GET", path: "/api/webhooks", handler: on(webhookHandler.list),
			role: read, customer: true, query: append(paged, "text", "status", "state", "customer")},
		{method: "POST", path: "/api/webhooks", handler: on(webhookHandler.create),
			role: manage, customer: true, body: webhookBody, types: asJSON, audit: "webhook.create"},
		{method: "GET", path: "/api/webhooks/{id}", handler: onWebhook(webhookHandler.get), role: read, customer: true},
		{method: "PUT", path: "/api/webhooks/{id}", handler: on(webhookHandler.update),
			role: manage, customer: true, body: webhookBody, types: asJSON, audit: "webhook.change"},
		{method: "PATCH", path: "/api/webhooks/{id}", handler: on(webhookHandler.update),
			role: manage, customer: true, body: webhookBody, types: asJSON, audit: "webhook.change"},
		{method: "DELETE", path: "/api/webhooks/{id}", handler: onWebhook(webhookHandler.delete),
			role: manage, customer: true, audit: "webhook.delete"},
		{method: "GET", path: "/api/webhooks/{id}/logs", handler: onWebhook(attemptHandler.list),
			role: read, customer: true, query: append(paged, logFilters...)},
		{method: "GET", path: "/api/webhooks/{id}/stats", handler: onWebhook(statsHandler.get),
			role: read, customer: true, query: []string{"window", "since", "until"}},
		{method: "POST", path: "/api/webhooks/{id}/test", handler: onWebhook(webhookHandler.test),
			role: manage, customer: true, body: smallBody, types: asJSON, audit: "webhook.test"},
		{method: "GET", path: "/api/webhooks/{id}/replay", handler: onWebhook(failureHandler.list),
			role: read, customer: true, query: append(paged, failureFilters...)},
		{method: "GET", path: "/api/webhooks/{id}/replay/causes", handler: onWebhook(failureHandler.listCauses),
			role: read, customer: true, query: failureFilters},
		{method: "POST", path: "/api/webhooks/{id}/replay", handler: onWebhook(failureHandler.replay),
			role: support, customer: true, body: webhookBody, types: asJSON, audit: "webhook.replay"},
		{method: "POST", path: "/api/webhooks/{id}/resend", handler: onWebhook(eventHandler.resend),
			role: support, customer: true, body: smallBody, types: asJSON, audit: "webhook.resend"},
		{method: "POST", path: "/api/webhooks/{id}/give-up", handler: onWebhook(eventHandler.giveUp),
			role: manage, body: smallBody, types: asJSON, audit: "webhook.give_up"},
		{method: "GET", path: "/api/webhooks/{id}/jobs", handler: onWebhook(jobHandler.list),
			role: read, customer: true, query: paged},
		{method: "GET", path: "/api/failures", handler: onAllWebhooks(failureHandler.list),
			role: read, query: append(paged, failureFilters...)},
		{method: "GET", path: "/api/failures/causes", handler: onAllWebhooks(failureHandler.listCauses),
			role: read, query: failureFilters},
		{method: "POST", path: "/api/failures/replay", handler: onAllWebhooks(failureHandler.replay),
			role: support, body: smallBody, types: asJSON, audit: "failures.replay"},
		{method: "GET", path: "/api/jobs", handler: onAllWebhooks(jobHandler.list), role: read, query: paged},
		{method: "GET", path: "/api/stats", handler: on(statsHandler.totals),
			role: read, query: []string{"window", "since", "until", "all_stores"}},
		{method: "GET", path: "/api/outages", handler: on(problemHandler.listOutages),
			role: read, query: append(paged, "webhook_id")},
		{method: "GET", path: "/api/problems", handler: on(problemHandler.list),
			role: read, query: append(paged, "webhook_id", "limited")},
		{method: "GET", path: "/api/jobs/{id}", handler: on(jobHandler.get), role: read, customer: true},
		{method: "DELETE", path: "/api/jobs/{id}", handler: on(jobHandler.cancel),
			role: support, customer: true, audit: "job.cancel"},
		{method: "POST", path: "/api/webhooks/{id}/secret/rotate", handler: on(webhookHandler.rotateSecret),
			role: manage, customer: true, body: smallBody, types: asJSON, audit: "webhook.rotate_secret"},
		{method: "POST", path: "/api/webhooks/{id}/plugins/{name}/release",
			handler: onWebhook(webhookHandler.releasePlugin), role: manage, audit: "plugin.release"},

		{method: "POST", path: "/api/events", handler: on(publishHandler.publish),
			role: publish, body: eventBody, types: asJSON, keyIsEventID: true},
		{method: "GET", path: "/api/events", handler: on(eventHandler.list), role: read,
			query: append(paged, "event", "since", "until", "status", "webhook_id", "customer", "text", "ref")},
		{method: "POST", path: "/api/events/batch", handler: on(publishHandler.publishBatch),
			role: publish, body: batchBody, types: asBatch, keyIsEventID: true},
		{method: "GET", path: "/api/events/stream", handler: on(streamHandler.subscribe),
			role: read, query: []string{"event", "webhook_id", "kind", "last_event_id"}},
		{method: "GET", path: "/api/events/{id}", handler: on(eventHandler.get),
			role: everyone, query: []string{"ordering_key", "webhook_id"}},
		{method: "DELETE", path: "/api/events/{id}/data", handler: on(eventHandler.eraseData),
			role: manage, query: []string{"ordering_key"}, audit: "event.erase", ofDeleted: true},
		{method: "POST", path: "/api/events/erase", handler: on(eventHandler.eraseReference), role: manage,
			body: smallBody, types: asJSON, audit: "event.erase_reference", ofDeleted: true, personal: true},
		{method: "GET", path: "/api/retention", handler: on(statsHandler.retention), role: read},

		{method: "GET", path: "/api/plugins", handler: on(pluginHandler.list), role: read, query: paged},
		{method: "POST", path: "/api/plugins", handler: on(pluginHandler.push),
			role: manage, body: opt.MaxModuleBytes, types: asModule,
			query: []string{"name", "event", "on_failed_trial"}, audit: "plugin.push"},
		{method: "GET", path: "/api/plugins/{name}", handler: on(pluginHandler.get), role: read},
		{method: "DELETE", path: "/api/plugins/{name}", handler: on(pluginHandler.delete),
			role: manage, audit: "plugin.delete"},
		{method: "GET", path: "/api/plugins/{name}/versions", handler: on(pluginHandler.listVersions),
			role: read, query: paged},
		{method: "GET", path: "/api/plugins/{name}/module", handler: on(pluginHandler.pull), role: manage},
		{method: "POST", path: "/api/webhooks/{id}/filter/test", handler: onWebhook(webhookHandler.testFilter),
			role: manage, body: eventBody, types: asJSON},
		{method: "POST", path: "/api/webhooks/{id}/preview", handler: onWebhook(webhookHandler.preview),
			role: manage, body: webhookBody, types: asJSON},
		{method: "POST", path: "/api/plugins/{name}/preview", handler: on(pluginHandler.preview),
			role: manage, body: opt.MaxModuleBytes, types: asModule, query: []string{"event"}},
		{method: "POST", path: "/api/plugins/test", handler: on(pluginHandler.testCode),
			role: manage, body: eventBody + 2*opt.MaxModuleBytes, types: asJSON},
		{method: "POST", path: "/api/plugins/{name}/test", handler: on(pluginHandler.test),
			role: manage, body: eventBody, types: asJSON},

		{method: "POST", path: "/api/plan", handler: servePlan, role: manage, body: planBody, types: asJSON},
		{method: "GET", path: "/api/settings", handler: on(settingsHandler.get), role: read},
		{method: "PUT", path: "/api/settings", handler: on(settingsHandler.update),
			role: manage, body: smallBody, types: asJSON, audit: "settings.change"},
		{method: "PATCH", path: "/api/settings", handler: on(settingsHandler.update),
			role: manage, body: smallBody, types: asJSON, audit: "settings.change"},
		{method: "GET", path: "/api/stores", handler: on(tenantHandler.list), role: admin, query: append(paged, "text")},
		{method: "POST", path: "/api/stores", handler: on(tenantHandler.create),
			role: admin, body: smallBody, types: asJSON, audit: "store.create"},
		{method: "DELETE", path: "/api/stores/{id}", handler: on(tenantHandler.delete),
			role: admin, audit: "store.delete"},
		{method: "GET", path: "/api/customers", handler: on(customerHandler.list),
			role: read, query: append(paged, "text", "status")},
		{method: "GET", path: "/api/portal-links", handler: on(portalHandler.listLinks),
			role: manage, query: append(paged, "customer")},
		{method: "POST", path: "/api/portal-links", handler: on(portalHandler.createLink),
			role: manage, body: smallBody, types: asJSON, audit: "portal_link.create"},
		{method: "DELETE", path: "/api/portal-links/{id}", handler: on(portalHandler.deleteLink),
			role: manage, audit: "portal_link.delete"},
		{method: "GET", path: "/api/keys", handler: on(keyHandler.list), role: admin, query: paged},
		{method: "POST", path: "/api/keys", handler: on(keyHandler.create),
			role: admin, body: smallBody, types: asJSON, audit: "key.create"},
		{method: "DELETE", path: "/api/keys/{id}", handler: on(keyHandler.delete), role: admin, audit: "key.delete"},
		{method: "GET", path: "/api/audit", handler: on(auditHandler.list), role: admin, query: paged},

		{method: "GET", path: "/api/retry-presets", handler: on(settingsHandler.listRetryPresets),
			role: everyone, customer: true},
		{method: "GET", path: "/api/event-types", handler: on(eventTypeHandler.list),
			role: everyone, customer: true, query: paged},
		{method: "GET", path: "/api/event-types/{id}", handler: on(eventTypeHandler.get),
			role: everyone, customer: true},
		{method: "PUT", path: "/api/event-types/{id}", handler: on(eventTypeHandler.put),
			role: manage, body: webhookBody, types: asJSON, audit: "event_type.put"},
		{method: "DELETE", path: "/api/event-types/{id}", handler: on(eventTypeHandler.delete),
			role: manage, audit: "event_type.delete"},
	}
}

// sessionRoutes are used by the admin UI only. Programs send their key instead.
var sessionRoutes = []route{
	// allowStale is set because the cluster page must work without a metadata lease.
	{method: "GET", path: "/webhooks/session", handler: on(sessionHandler.get),
		role: everyone, customer: true, allowStale: true},
	{method: "POST", path: "/webhooks/session", handler: on(sessionHandler.signIn),
		public: true, body: smallBody, types: asJSON, keyIsEventID: true},
	{method: "DELETE", path: "/webhooks/session", handler: on(sessionHandler.signOut), role: everyone},
}
