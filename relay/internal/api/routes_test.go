package api

import (
	"path"
	"slices"
	"testing"

	"github.com/omnisales/edgerelay/relay"
)

func TestMonitorKeysReadMetricsAndClusterOnly(t *testing.T) {
	for _, to := range append(routes(&Options{}, &resources{}), sessionRoutes(&resources{})...) {
		want := to.method == "GET" && (to.path == "/metrics" || to.path == "/api/cluster")
		if got := to.permits(relay.RoleMonitor); !to.public && got != want {
			t.Errorf("%s %s: permitted %t", to.method, to.path, got)
		}
		if to.permits(relay.RoleManage) && to.role == admin {
			t.Errorf("%s %s is permitted to the role manage", to.method, to.path)
		}
	}
}

func TestSendKeysPublishOnly(t *testing.T) {
	for _, to := range append(routes(&Options{}, &resources{}), sessionRoutes(&resources{})...) {
		want := to.method == "POST" && (to.path == "/api/events" || to.path == "/api/events/batch")
		if got := to.permits(relay.RoleSend); !to.public && got != want {
			t.Errorf("%s %s: permitted %t", to.method, to.path, got)
		}
	}
}

func TestEveryChangeExceptPublishingIsAudited(t *testing.T) {
	for _, to := range routes(&Options{}, &resources{}) {
		isDryRun := slices.Contains([]string{"test", "preview", "plan"}, path.Base(to.path))
		if to.method != "GET" && to.role != send && !isDryRun && to.audit == "" {
			t.Errorf("%s %s has no action in the audit log", to.method, to.path)
		}
	}
}

func TestSupportKeysReadAndReplayOnly(t *testing.T) {
	replays := []string{
		"POST /api/webhooks/{id}/replay", "POST /api/failures/replay", "POST /api/webhooks/{id}/resend",
		"DELETE /api/jobs/{id}", "POST /api/webhooks/{id}/skip",
		"POST /api/webhooks/{id}/try-now", "POST /api/webhooks/{id}/dismiss", "POST /api/failures/dismiss",
		"POST /api/webhooks/{id}/unsent/resend", "DELETE /api/webhooks/{id}/unsent", "DELETE /api/refused-events",
		"DELETE /api/attention/{id}",
	}
	for _, to := range routes(&Options{}, &resources{}) {
		want := to.method == "GET" && to.permits(relay.RoleRead) || slices.Contains(replays, to.method+" "+to.path)
		if got := to.permits(relay.RoleSupport); !to.public && got != want {
			t.Errorf("%s %s: permitted %t", to.method, to.path, got)
		}
	}
}

// An event may have the id batch. The path of batches still advertises its own methods only.
func TestFixedPathAlsoMatchesPatterns(t *testing.T) {
	table := newRouteTable(routes(&Options{}, &resources{}))
	methods, v := table.find("/api/events/batch")
	if methods["GET"] == nil || v.id != "batch" {
		t.Error("an event with the id batch can't be read")
	}
	if got := (&call{methods: methods}).allowed(); got != "OPTIONS, POST" {
		t.Errorf("the path allows %s", got)
	}
}
