package api

import (
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
)

// route is an HTTP method of a path, with the properties that are checked before its handler runs.
type route struct {
	method, path string // {id} and {name} each match one segment
	handler      handler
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
	allowStale   bool   // also works while the node has no metadata lease
	ofPattern    bool   // the path is fixed, but the route is that of a pattern that matches it
}

// permits reports whether keys with a role may use the route.
func (r *route) permits(role relay.Role) bool {
	return role.Allows(r.role) || r.monitor && role == relay.RoleMonitor || r.customer && role == relay.RoleCustomer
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
	publish  = relay.RolePublish
	read     = relay.RoleRead
)

var (
	asJSON  = []string{"application/json"}
	asBatch = []string{"application/json", "application/x-ndjson"}
	paged   = []string{"limit", "cursor"}

	failureFilters = []string{"status", "event", "response_code", "error", "since", "until"}
)

// routes returns all routes of the public API.
func routes(opt *Options) []route {
	eventBody := 2*opt.MaxEventBytes + 64<<10 // white space and escape sequences are removed later
	return []route{
		{method: "GET", path: "/healthz", handler: (*request).healthy, public: true, healthCheck: true},
		{method: "GET", path: "/readyz", handler: (*request).ready, public: true, healthCheck: true},
		{method: "GET", path: "/metrics", handler: (*request).showMetrics, role: read, monitor: true, allowStale: true},
		{method: "GET", path: "/api/cluster", handler: (*request).showCluster, role: admin, monitor: true, allowStale: true},
		{method: "GET", path: "/api/cluster/backup", handler: (*request).backup, role: admin, audit: "cluster.backup"},
		{method: "POST", path: "/api/cluster/rebalance", handler: (*request).rebalance, role: admin, audit: "cluster.rebalance"},
		{method: "POST", path: "/api/cluster/confirm-clock", handler: (*request).confirmClock, role: admin, audit: "cluster.confirm_clock"},
		{method: "POST", path: "/api/cluster/pause", handler: (*request).pauseDeliveries, role: admin, audit: "cluster.pause"},
		{method: "POST", path: "/api/cluster/resume", handler: (*request).resumeDeliveries, role: admin, audit: "cluster.resume"},
		{method: "POST", path: "/api/cluster/rotate-secret-key", handler: (*request).rotateSecretKey, role: admin, body: smallBody, types: asJSON, audit: "cluster.rotate_secret_key"},
		{method: "DELETE", path: "/api/cluster/nodes/{id}", handler: (*request).removeNode, role: admin, query: []string{"force"}, audit: "cluster.remove"},
		{method: "POST", path: "/api/cluster/partitions", handler: (*request).repartition, role: admin, body: smallBody, types: asJSON, audit: "cluster.partitions"},
		{method: "POST", path: "/api/cluster/partitions/{id}/transfer", handler: (*request).transfer, role: admin, body: smallBody, types: asJSON, audit: "cluster.transfer"},
		{method: "GET", path: "/api/openapi.json", handler: (*request).showDocument, public: true},
		{method: "GET", path: "/api/docs", handler: showPage("page.html", "text/html; charset=utf-8"), public: true},
		{method: "GET", path: "/api/docs/page.js", handler: showPage("page.js", "text/javascript; charset=utf-8"), public: true},
		{method: "GET", path: "/api/docs/page.css", handler: showPage("page.css", "text/css; charset=utf-8"), public: true},
		{method: "GET", path: "/docs", handler: (*request).showManual, public: true},
		{method: "GET", path: "/docs/{name}", handler: (*request).showManual, public: true},

		{method: "GET", path: "/api/webhooks", handler: (*request).listWebhooks, role: read, customer: true, query: append(paged, "text", "status", "customer")},
		{method: "POST", path: "/api/webhooks", handler: (*request).createWebhook, role: manage, customer: true, body: webhookBody, types: asJSON, audit: "webhook.create"},
		{method: "GET", path: "/api/webhooks/{id}", handler: ofWebhook((*request).getWebhook), role: read, customer: true},
		{method: "PUT", path: "/api/webhooks/{id}", handler: (*request).changeWebhook, role: manage, customer: true, body: webhookBody, types: asJSON, audit: "webhook.change"},
		{method: "PATCH", path: "/api/webhooks/{id}", handler: (*request).changeWebhook, role: manage, customer: true, body: webhookBody, types: asJSON, audit: "webhook.change"},
		{method: "DELETE", path: "/api/webhooks/{id}", handler: ofWebhook((*request).deleteWebhook), role: manage, customer: true, audit: "webhook.delete"},
		{method: "GET", path: "/api/webhooks/{id}/logs", handler: ofWebhook((*request).logs), role: read, customer: true, query: append(paged, "status", "event", "event_id", "response_code", "text", "since", "until", "plugin_bodies")},
		{method: "GET", path: "/api/webhooks/{id}/stats", handler: ofWebhook((*request).stats), role: read, customer: true, query: []string{"window", "since", "until"}},
		{method: "POST", path: "/api/webhooks/{id}/test", handler: ofWebhook((*request).test), role: manage, customer: true, body: smallBody, types: asJSON, audit: "webhook.test"},
		{method: "GET", path: "/api/webhooks/{id}/replay", handler: ofWebhook((*request).listFailures), role: read, customer: true, query: append(paged, failureFilters...)},
		{method: "GET", path: "/api/webhooks/{id}/replay/causes", handler: ofWebhook((*request).listCauses), role: read, customer: true, query: failureFilters},
		{method: "POST", path: "/api/webhooks/{id}/replay", handler: ofWebhook((*request).replay), role: manage, customer: true, body: webhookBody, types: asJSON, audit: "webhook.replay"},
		{method: "POST", path: "/api/webhooks/{id}/resend", handler: ofWebhook((*request).resend), role: manage, body: smallBody, types: asJSON, audit: "webhook.resend"},
		{method: "GET", path: "/api/webhooks/{id}/jobs", handler: ofWebhook((*request).listJobs), role: read, customer: true, query: paged},
		{method: "GET", path: "/api/outages", handler: (*request).listOutages, role: read, query: append(paged, "webhook_id")},
		{method: "GET", path: "/api/problems", handler: (*request).listProblems, role: read, query: append(paged, "webhook_id")},
		{method: "GET", path: "/api/jobs/{id}", handler: (*request).getJob, role: read, customer: true},
		{method: "DELETE", path: "/api/jobs/{id}", handler: (*request).cancelJob, role: manage, customer: true, audit: "job.cancel"},
		{method: "POST", path: "/api/webhooks/{id}/secret/rotate", handler: (*request).rotate, role: manage, customer: true, body: smallBody, types: asJSON, audit: "webhook.rotate_secret"},
		{method: "POST", path: "/api/webhooks/{id}/plugins/{name}/release", handler: ofWebhook((*request).releasePlugin), role: manage, audit: "plugin.release"},

		{method: "POST", path: "/api/events", handler: (*request).publish, role: publish, body: eventBody, types: asJSON, keyIsEventID: true},
		{method: "GET", path: "/api/events", handler: (*request).listEvents, role: read, query: append(paged, "event", "since", "until", "status", "webhook_id", "text")},
		{method: "POST", path: "/api/events/batch", handler: (*request).publishBatch, role: publish, body: batchBody, types: asBatch, keyIsEventID: true},
		{method: "GET", path: "/api/events/stream", handler: (*request).streamEvents, role: read, query: []string{"event", "webhook_id", "kind", "last_event_id"}},
		{method: "GET", path: "/api/events/{id}", handler: (*request).getEvent, role: everyone, query: []string{"ordering_key"}},
		{method: "DELETE", path: "/api/events/{id}/data", handler: (*request).eraseData, role: manage, query: []string{"ordering_key"}, audit: "event.erase"},

		{method: "GET", path: "/api/plugins", handler: (*request).listPlugins, role: read, query: paged},
		{method: "POST", path: "/api/plugins", handler: (*request).pushPlugin, role: manage, body: opt.MaxModuleBytes, types: append([]string{"application/wasm"}, asScript...), query: []string{"name", "event", "on_failed_trial"}, audit: "plugin.push"},
		{method: "GET", path: "/api/plugins/{name}", handler: (*request).getPlugin, role: read},
		{method: "DELETE", path: "/api/plugins/{name}", handler: (*request).deletePlugin, role: manage, audit: "plugin.delete"},
		{method: "GET", path: "/api/plugins/{name}/versions", handler: (*request).listVersions, role: read, query: paged},
		{method: "GET", path: "/api/plugins/{name}/module", handler: (*request).pullPlugin, role: manage},
		{method: "POST", path: "/api/webhooks/{id}/filter/test", handler: ofWebhook((*request).testFilter), role: manage, body: eventBody, types: asJSON},
		{method: "POST", path: "/api/plugins/test", handler: (*request).testCode, role: manage, body: eventBody + 2*opt.MaxModuleBytes, types: asJSON},
		{method: "POST", path: "/api/plugins/{name}/test", handler: (*request).testPlugin, role: manage, body: eventBody, types: asJSON},

		{method: "GET", path: "/api/settings", handler: (*request).getSettings, role: read},
		{method: "PUT", path: "/api/settings", handler: (*request).changeSettings, role: manage, body: smallBody, types: asJSON, audit: "settings.change"},
		{method: "PATCH", path: "/api/settings", handler: (*request).changeSettings, role: manage, body: smallBody, types: asJSON, audit: "settings.change"},
		{method: "GET", path: "/api/stores", handler: (*request).listStores, role: admin, query: paged},
		{method: "POST", path: "/api/stores", handler: (*request).createStore, role: admin, body: smallBody, types: asJSON, audit: "store.create"},
		{method: "DELETE", path: "/api/stores/{id}", handler: (*request).deleteStore, role: admin, audit: "store.delete"},
		{method: "GET", path: "/api/portal-links", handler: (*request).listPortalLinks, role: manage, query: append(paged, "customer")},
		{method: "POST", path: "/api/portal-links", handler: (*request).createPortalLink, role: manage, body: smallBody, types: asJSON, audit: "portal_link.create"},
		{method: "DELETE", path: "/api/portal-links/{id}", handler: (*request).deletePortalLink, role: manage, audit: "portal_link.delete"},
		{method: "GET", path: "/api/keys", handler: (*request).listKeys, role: admin, query: paged},
		{method: "POST", path: "/api/keys", handler: (*request).createKey, role: admin, body: smallBody, types: asJSON, audit: "key.create"},
		{method: "DELETE", path: "/api/keys/{id}", handler: (*request).deleteKey, role: admin, audit: "key.delete"},
		{method: "GET", path: "/api/audit", handler: (*request).listAudit, role: admin, query: paged},

		{method: "GET", path: "/api/retry-presets", handler: (*request).listPresets, role: everyone, customer: true},
		{method: "GET", path: "/api/event-types", handler: (*request).listTypes, role: everyone, customer: true, query: paged},
		{method: "GET", path: "/api/event-types/{id}", handler: (*request).getType, role: everyone, customer: true},
		{method: "PUT", path: "/api/event-types/{id}", handler: (*request).putType, role: manage, body: webhookBody, types: asJSON, audit: "event_type.put"},
		{method: "DELETE", path: "/api/event-types/{id}", handler: (*request).deleteType, role: manage, audit: "event_type.delete"},
	}
}

// routeTable finds the routes of a path.
type routeTable struct {
	fixed  map[string]*fixedPath
	byForm map[int][]*pathPattern // paths with variables, by number of segments
}

// fixedPath is a path without variables. If a pattern matches it too, it also has the methods of the pattern, and the
// values of the variables. So a plugin may have the name test.
type fixedPath struct {
	methods   map[string]*route
	variables variables
}

// pathPattern is a path with variables.
type pathPattern struct {
	segments []string
	methods  map[string]*route
}

// variables has the values of {id} and {name} in a path.
type variables struct{ id, name string }

func newRouteTable(all []route) routeTable {
	t := routeTable{fixed: map[string]*fixedPath{}, byForm: map[int][]*pathPattern{}}
	for i := range all {
		t.methods(all[i].path)[all[i].method] = &all[i]
	}
	for path, fixed := range t.fixed {
		methods, v := t.findPattern(path)
		fixed.variables = v
		for method, to := range methods {
			if fixed.methods[method] == nil {
				same := *to
				same.ofPattern = true
				fixed.methods[method] = &same
			}
		}
	}
	return t
}

func (t *routeTable) methods(path string) map[string]*route {
	if !strings.Contains(path, "{") {
		if t.fixed[path] == nil {
			t.fixed[path] = &fixedPath{methods: map[string]*route{}}
		}
		return t.fixed[path].methods
	}
	segments := strings.Split(path, "/")
	for _, f := range t.byForm[len(segments)] {
		if slices.Equal(f.segments, segments) {
			return f.methods
		}
	}
	f := &pathPattern{segments, map[string]*route{}}
	t.byForm[len(segments)] = append(t.byForm[len(segments)], f)
	return f.methods
}

// find returns the path's routes by method, or nil if the path does not exist.
func (t *routeTable) find(path string) (map[string]*route, variables) {
	if fixed := t.fixed[path]; fixed != nil {
		return fixed.methods, fixed.variables
	}
	return t.findPattern(path)
}

func (t *routeTable) findPattern(path string) (map[string]*route, variables) {
	for _, f := range t.byForm[strings.Count(path, "/")+1] {
		if v, ok := f.match(path); ok {
			return f.methods, v
		}
	}
	return nil, variables{}
}

func (p *pathPattern) match(path string) (v variables, ok bool) {
	for _, segment := range p.segments {
		given, rest, _ := strings.Cut(path, "/")
		path = rest
		switch {
		case segment == "{id}" && given != "":
			v.id = given
		case segment == "{name}" && given != "":
			v.name = given
		case segment != given:
			return v, false
		}
	}
	return v, true
}
