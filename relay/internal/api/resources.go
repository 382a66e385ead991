package api

import (
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/attempts"
	"github.com/omnisales/edgerelay/relay/internal/api/audit"
	"github.com/omnisales/edgerelay/relay/internal/api/budget"
	"github.com/omnisales/edgerelay/relay/internal/api/cluster"
	"github.com/omnisales/edgerelay/relay/internal/api/customers"
	"github.com/omnisales/edgerelay/relay/internal/api/dryrun"
	"github.com/omnisales/edgerelay/relay/internal/api/events"
	"github.com/omnisales/edgerelay/relay/internal/api/eventtypes"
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
	"github.com/omnisales/edgerelay/relay/internal/share"
)

// resources has the service of each resource.
type resources struct {
	attempts   *attempts.Service
	audit      *audit.Service
	cluster    *cluster.Service
	customers  *customers.Service
	eventTypes *eventtypes.Service
	events     *events.Service
	failures   *failures.Service
	inbounds   *inbounds.Service
	jobs       *jobs.Service
	keys       *keys.Service
	live       *live.Service
	pages      *pages
	plan       *plan.Service
	plugins    *plugins.Service
	portal     *portal.Service
	probes     *probes.Service
	problems   *problems.Service
	publishing *publishing.Service
	sessions   *sessions.Service
	settings   *settings.Service
	stats      *stats.Service
	tenants    *tenants.Service
	waits      *waits.Service
	webhooks   *webhooks.Service
}

// newNode returns what all resources get.
func newNode(opt *Options) *web.Node {
	return &web.Node{
		MaxEventBytes: opt.MaxEventBytes,

		Bodies:         budget.New(opt.BodyBytes),
		Registry:       opt.Registry,
		Deleted:        opt.Meta,
		Types:          opt.Types,
		Inbound:        opt.Inbound.Endpoints,
		KeyStore:       opt.KeyStore,
		Keyring:        opt.Keyring,
		Partitions:     opt.Partitions,
		Audit:          opt.Keys,
		Refusals:       opt.Refusals,
		Retention:      opt.Retention,
		Now:            opt.Now,
		Random:         opt.Random,
		PublicURL:      opt.PublicURL,
		TrustedProxies: opt.TrustedProxies,
	}
}

// newResources gives each resource what only it needs.
func newResources(opt *Options) *resources {
	s := &resources{}
	basePath, _ := BasePath(opt.PublicURL)

	// Other resources build on these four.
	s.jobs = &jobs.Service{Jobs: opt.Jobs}
	s.problems = &problems.Service{Judge: opt.Judge}
	s.waits = &waits.Service{Partitions: opt.Partitions, Judge: opt.Judge}
	dryRuns := &dryrun.Service{
		Plugins:       opt.Plugins,
		Deliveries:    opt.Deliveries,
		Events:        opt.Partitions,
		MaxEventBytes: opt.MaxEventBytes,
		Previews:      share.Gate{Resource: relay.ResourceRequests, Refusals: opt.Refusals},
		Reruns:        share.Gate{Resource: relay.ResourcePluginTime, Refusals: opt.Refusals},
	}

	// Events and their deliveries.
	s.publishing = &publishing.Service{
		Intake:    opt.Intake,
		Judge:     opt.Judge,
		Publishes: opt.Publishes,
		Tracer:    opt.Tracer,
	}
	s.inbounds = &inbounds.Service{
		Options:       opt.Inbound,
		CountRefused:  opt.Judge.CountRefusedInbound,
		Meta:          opt.Meta,
		Intake:        opt.Intake,
		Kept:          opt.Partitions,
		Events:        opt.Partitions,
		Publishes:     opt.Publishes,
		Lease:         opt.Lease,
		Now:           opt.Now,
		MaxEventBytes: opt.MaxEventBytes,
		DryRuns:       opt.Plugins,
	}
	s.attempts = &attempts.Service{Chains: dryRuns}
	s.events = &events.Service{
		Partitions: opt.Partitions, Jobs: s.jobs, Judge: opt.Judge, Waits: s.waits, Attempts: s.attempts,
	}
	s.failures = &failures.Service{Partitions: opt.Partitions, Jobs: s.jobs}
	s.live = &live.Service{Streams: opt.Streams, Health: opt.Health, Authenticator: opt.Authenticator}
	s.stats = &stats.Service{Judge: opt.Judge, Backlogs: opt.Backlogs}

	// The configuration of a tenant.
	s.webhooks = &webhooks.Service{
		Meta:             opt.Meta,
		Tester:           opt.Tester,
		Jobs:             s.jobs,
		Waits:            s.waits,
		DryRuns:          dryRuns,
		Judge:            opt.Judge,
		Policy:           opt.Policy,
		AWSRoles:         opt.AWSRoles,
		RequireHTTPS:     opt.RequireHTTPS,
		AllowUnencrypted: opt.AllowUnencrypted,
		Resolver:         opt.Resolver,
		Mail:             opt.Mail,
		DefaultRetry:     opt.DefaultRetry,
	}
	s.eventTypes = &eventtypes.Service{
		Meta:         opt.Meta,
		EnterPreview: func(r *web.Request) (func(), error) { return dryRuns.For(r).EnterPreview() },
	}
	s.plugins = &plugins.Service{Meta: opt.Meta, Plugins: opt.Plugins, DryRuns: dryRuns, Judge: opt.Judge}
	s.settings = &settings.Service{Meta: opt.Keys, Webhooks: s.webhooks, DefaultRetry: opt.DefaultRetry}
	s.plan = &plan.Service{Plugins: opt.Plugins, DryRuns: dryRuns, Webhooks: s.webhooks, Settings: s.settings}

	// Access.
	s.tenants = &tenants.Service{Meta: opt.Keys}
	s.keys = &keys.Service{Keys: opt.Keys, Webhooks: s.webhooks}
	s.portal = &portal.Service{Keys: opt.Keys}
	s.customers = &customers.Service{Judge: opt.Judge}
	s.sessions = &sessions.Service{
		Authenticator: opt.Authenticator,
		Provider:      opt.OpenID,
		Meta:          opt.Keys,
		Logger:        opt.Logger,
		BasePath:      basePath,
	}
	s.audit = &audit.Service{Log: opt.Keys}

	// The node and its cluster.
	s.cluster = &cluster.Service{
		Cluster:     opt.Cluster,
		KeyRotation: opt.KeyRotation,
		Comparer:    opt.Comparer,
		Backups:     opt.Backups,
		Logger:      opt.Logger,
	}
	s.probes = &probes.Service{Health: opt.Health, Gatherer: opt.Metrics}
	s.pages = &pages{ui: opt.UIFiles, manual: opt.Manual, basePath: basePath}

	return s
}
