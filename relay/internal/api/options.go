package api

import (
	"io"
	"log/slog"
	"net/netip"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/catalogue"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/internal/api/audit"
	"github.com/omnisales/edgerelay/relay/internal/api/cluster"
	"github.com/omnisales/edgerelay/relay/internal/api/dryrun"
	"github.com/omnisales/edgerelay/relay/internal/api/events"
	"github.com/omnisales/edgerelay/relay/internal/api/eventtypes"
	"github.com/omnisales/edgerelay/relay/internal/api/failures"
	"github.com/omnisales/edgerelay/relay/internal/api/inbounds"
	"github.com/omnisales/edgerelay/relay/internal/api/jobs"
	"github.com/omnisales/edgerelay/relay/internal/api/keys"
	"github.com/omnisales/edgerelay/relay/internal/api/live"
	"github.com/omnisales/edgerelay/relay/internal/api/openid"
	"github.com/omnisales/edgerelay/relay/internal/api/plugins"
	"github.com/omnisales/edgerelay/relay/internal/api/probes"
	"github.com/omnisales/edgerelay/relay/internal/api/publishing"
	"github.com/omnisales/edgerelay/relay/internal/api/sessions"
	"github.com/omnisales/edgerelay/relay/internal/api/settings"
	"github.com/omnisales/edgerelay/relay/internal/api/stats"
	"github.com/omnisales/edgerelay/relay/internal/api/tenants"
	"github.com/omnisales/edgerelay/relay/internal/api/waits"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/api/webhooks"
	"github.com/omnisales/edgerelay/relay/internal/attention"
	"github.com/omnisales/edgerelay/relay/internal/query"
	"github.com/omnisales/edgerelay/relay/internal/share"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
	"github.com/omnisales/edgerelay/relay/webhooks/retry"
)

// Options configures a Server. All fields are required unless noted otherwise.
type Options struct {
	Meta             MetaWriter
	Partitions       EventStore
	Jobs             jobs.Jobs
	Health           Health
	Lease            Lease
	Cluster          cluster.Cluster
	KeyRotation      cluster.KeyRotation
	Comparer         cluster.Comparer
	Backups          cluster.Backups
	Backlogs         stats.Backlogs
	Tester           webhooks.Tester
	Plugins          dryrun.PluginHost
	Judge            *attention.Judge
	Deliveries       dryrun.Deliveries
	Registry         *registry.Registry
	Types            *catalogue.Types
	Intake           Intake
	Streams          live.Streams
	Keyring          *access.Keyring
	Authenticator    *access.Authenticator
	UIFiles          UIFiles
	Manual           Manual
	KeyStore         *access.KeyStore
	Keys             Keys
	Idempotency      IdempotencyStore
	Policy           destination.Policy
	AWSRoles         destination.AWSRoles
	RequireHTTPS     bool
	AllowUnencrypted bool
	Resolver         destination.Resolver
	Mail             bool                                           // deliveries can be sent by e-mail
	PublicURL        string                                         // address under which people reach the node; "": unknown
	Retention        func() time.Duration                           // may change at any time
	DefaultRetry     retry.Schedule                                 // for webhooks that are created without a schedule
	Metrics          func(tenant *relay.Tenant) prometheus.Gatherer // metrics that a tenant may see; nil: all metrics
	Publishes        publishing.PublishMetrics                      // nil: publishes are not measured
	Tracer           publishing.Tracer                              // nil: publishes have no spans
	Refusals         *share.Refusals                                // nil: they are not reported
	Logger           *slog.Logger
	Now              func() time.Time
	Random           io.Reader
	MaxEventBytes    int
	// MaxModuleBytes is the maximum size of an uploaded plugin.
	MaxModuleBytes int
	// BodyBytes is the budget for the bodies of all requests.
	BodyBytes int
	// MaxConns limits the open connections. The default, 0, is maxConns, which is also the upper limit.
	MaxConns int
	// IdleTimeout is how long a connection stays open without a request. The default, 0, is idleTime.
	IdleTimeout time.Duration
	// Inbound has what only inbound endpoints need.
	Inbound inbounds.Options
	// TrustedProxies has the networks whose X-Forwarded-For header counts. It may be empty.
	TrustedProxies []netip.Prefix
	// OpenID is the provider at which people sign in, or nil.
	OpenID *openid.Provider
}

// Intake publishes events. intake.Intake implements it.
type Intake interface {
	publishing.Intake
	inbounds.Intake
}

// MetaWriter changes webhooks, inbound endpoints, event types and plugins. metadata.Changes implements it.
type MetaWriter interface {
	webhooks.Writer
	eventtypes.Writer
	plugins.Writer
	inbounds.Writer
	web.DeletedWebhooks
}

// EventStore reads committed events and deliveries, and sends them again. partition.Events implements it.
type EventStore interface {
	inbounds.Releaser
	query.Cluster
	events.Store
	failures.Replayer
	waits.Ender
}

// Health reports the state of the node. reconcile.Status implements it.
type Health interface {
	probes.Health
	live.Health
}

// Lease tells whether this node may check API keys. metadata.Group implements it.
type Lease interface {
	// CheckReplayed returns an error until the node has the API keys that it had before its last stop. CheckLease
	// returns an error if they may be older than those on other nodes.
	CheckReplayed() error
	CheckLease() error
}

// Keys changes tenants and API keys, and keeps the audit log. metadata.Changes implements it.
type Keys interface {
	tenants.Writer
	settings.Writer
	keys.Writer
	sessions.Writer
	web.AuditRecorder
	audit.Log
}
