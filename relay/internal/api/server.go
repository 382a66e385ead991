// Package api implements the HTTP API. It authenticates and validates requests, calls the packages that do the work,
// and writes all responses in the same format. It stores no data itself. Serve blocks until Shutdown is called.
package api

import (
	"cmp"
	"context"
	"io"
	"log/slog"
	"net"
	"net/netip"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/valyala/fasthttp"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/catalogue"
	"github.com/omnisales/edgerelay/relay/destination"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/internal/share"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/registry"
	"github.com/omnisales/edgerelay/relay/retry"
)

// MetaWriter changes webhooks, event types and plugins. When a method returns, the change is effective on all nodes.
// metadata.Changes implements it.
type MetaWriter interface {
	DeletedWebhook(ordinal uint32) (id string, err error)
	PutWebhook(ctx context.Context, w *relay.Webhook) (*relay.Webhook, error)
	// PutWebhookWithin refuses a new webhook if its customer already has limit webhooks. A limit of 0 means none.
	PutWebhookWithin(ctx context.Context, w *relay.Webhook, limit int) (*relay.Webhook, error)
	DeleteWebhook(ctx context.Context, tenant uint32, id string) error
	PutEventType(ctx context.Context, t *relay.EventType) error
	DeleteEventType(ctx context.Context, tenant uint32, name string) error
	// PutPlugin stores a module as the next version of p, unless the newest version is identical.
	PutPlugin(ctx context.Context, p *relay.Plugin, module []byte) (*relay.Plugin, error)
	DeletePlugin(ctx context.Context, tenant uint32, name string, version int) error // 0: all
	LiftQuarantine(ctx context.Context, tenant uint32, webhookID, plugin string) (*relay.Webhook, error)
}

// EventStore reads committed events and deliveries, and sends them again. partition.Events implements it.
type EventStore interface {
	// ReadLinearizable returns readers that have everything that was committed before the call, or an error.
	ReadLinearizable(ctx context.Context) ([]state.Reader, error)
	// ReadBestEffort is for requests that prefer incomplete data to an error. For a partition without a leader it
	// returns the reader of some replica, or nil if none is reachable, and a warning.
	ReadBestEffort(ctx context.Context) ([]state.Reader, []relay.Warning, error)
	// FindEvent calls find for the partitions until it returns true, starting with the one that the event hashes to.
	FindEvent(ctx context.Context, tenant uint32, orderingKey, id string, find func(reader int,
		r state.Reader) (found bool, err error)) ([]relay.Warning, error)
	Replay(ctx context.Context, w *relay.Webhook, failures []string, asAccepted bool) (int, error)
	// Resend sends an event to a webhook again. reader is the index of its partition, and sequence its number there.
	Resend(ctx context.Context, w *relay.Webhook, reader int, sequence uint64, asAccepted bool) (int, error)
	// EndWait makes a delivery that waits for its retry due now, or gives up an unfinished one.
	EndWait(ctx context.Context, webhook uint32, reader int, sequence uint64, giveUp bool) error
	// DeliveryCounts counts the unfinished and the failed deliveries of some webhooks, without reading the state.
	DeliveryCounts(relay.WebhookSet) map[uint32]relay.DeliveryCounts
	// Streaks returns what has gone wrong for some webhooks since their last success. Those in also have an entry even if
	// nothing has.
	Streaks(webhooks relay.WebhookSet, also []uint32) map[uint32]relay.Streaks
	// Erase deletes an event's data and the details of its attempts, also from the disk.
	Erase(ctx context.Context, reader int, sequence uint64) error
	// EraseReference takes one step, of a few seconds, to erase or count the events with a reference.
	EraseReference(ctx context.Context, q state.ReferenceErasure) (*state.ErasureStep, error)
}

// Health reports the state of the node. reconcile.Status implements it.
type Health interface {
	// Ready returns the reason why the node cannot handle requests, or nil.
	Ready() error
	// FullyReplicated is like Ready, but it also returns an error while the loss of another node's disk could lose
	// data.
	FullyReplicated() error
}

// Lease tells whether this node may check API keys. metadata.Group implements it.
type Lease interface {
	// CheckReplayed returns an error until the node has the API keys that it had before its last stop. CheckLease
	// returns an error if they may be older than those on other nodes.
	CheckReplayed() error
	CheckLease() error
}

// Tester sends a test event and logs the attempt. cmd/edgerelay implements it with deliver.Engine.
type Tester interface {
	Test(ctx context.Context, w *relay.Webhook, eventType, eventID string, data []byte) (*relay.Attempt,
		*relay.AttemptDetails, error)
}

// Receivers knows the health of the webhooks' receivers. replica.Health implements it.
type Receivers interface {
	OfWebhook(webhook uint32) relay.DeliveryHealth
	// Unhealthy returns the health of those webhooks whose receivers fail or have asked to wait.
	Unhealthy(relay.WebhookSet) map[uint32]relay.DeliveryHealth
	// Obstacles returns what else keeps the events of webhooks from arriving.
	Obstacles(relay.WebhookSet) map[uint32][]relay.Obstacle
}

// Deliveries repeats plugin runs. deliver.Engine implements it.
type Deliveries interface {
	// ReplayChain runs the plugin chain of a delivery again, at the given revision and time of an attempt. With bodies,
	// it returns the output of every step. It returns nil if there is no such chain.
	ReplayChain(ctx context.Context, w *relay.Webhook, e *relay.Event, revision uint32, attemptAt int64,
		bodies bool) (*relay.ChainResult, error)
}

// Intake publishes events. intake.Intake implements it.
type Intake interface {
	Publish(ctx context.Context, tenant uint32, body []byte, idempotencyKey string) (relay.PublishResult, error)
	PublishBatch(ctx context.Context, tenant uint32, body []byte, ndjson bool, idempotencyKey string) ([]relay.PublishResult, error)
}

// PublishMetrics observes publish requests. cmd/edgerelay implements it.
type PublishMetrics interface {
	// Published is called after a request with accepted events. events is their number without duplicates.
	Published(events int, took time.Duration)
	// PublishFailed gets the error code of a rejected event, or of a whole request.
	PublishFailed(code string)
}

// Options configures a Server. All fields are required unless noted otherwise.
type Options struct {
	Meta          MetaWriter
	Partitions    EventStore
	Jobs          Jobs
	Health        Health
	Lease         Lease
	Cluster       Cluster
	KeyRotation   KeyRotation
	Comparer      Comparer
	Backups       Backups
	Tester        Tester
	Plugins       PluginHost
	Receivers     Receivers
	Deliveries    Deliveries
	Registry      *registry.Registry
	Types         *catalogue.Types
	Intake        Intake
	Streams       Streams
	Keyring       *access.Keyring
	Authenticator *access.Authenticator
	UIFiles       UIFiles
	Manual        Manual
	KeyStore      *access.KeyStore
	Keys          Keys
	Idempotency   IdempotencyStore
	Policy        destination.Policy
	RequireHTTPS  bool
	Mail          bool                                           // deliveries can be sent by e-mail
	PublicURL     string                                         // address under which people reach the node; "": unknown
	Retention     func() time.Duration                           // may change at any time
	DefaultRetry  retry.Schedule                                 // for webhooks that are created without a schedule
	Metrics       func(tenant *relay.Tenant) prometheus.Gatherer // metrics that a tenant may see; nil: all metrics
	Publishes     PublishMetrics                                 // nil: publishes are not measured
	Tracer        Tracer                                         // nil: publishes have no spans
	Refusals      *share.Refusals                                // nil: they are not reported
	Logger        *slog.Logger
	Now           func() time.Time
	Random        io.Reader
	MaxEventBytes int
	// MaxModuleBytes is the maximum size of an uploaded plugin.
	MaxModuleBytes int
	// MaxConns limits the open connections. The default, 0, is maxConns, which is also the upper limit.
	MaxConns int
	// IdleTimeout is how long a connection stays open without a request. The default, 0, is idleTime.
	IdleTimeout time.Duration
	// TrustedProxies has the networks whose X-Forwarded-For header counts. It may be empty.
	TrustedProxies []netip.Prefix
}

// Server serves the API.
type Server struct {
	opt    Options
	http   *fasthttp.Server
	routes routeTable
	// basePath is the path of Options.PublicURL, such as /hooks, or "".
	basePath string
	// document returns the OpenAPI document.
	document func() ([]byte, error)
	// changing serializes the changes of a webhook on this node, so that each one sees the previous one. The index is
	// the webhook's ordinal modulo the length.
	changing [64]sync.Mutex
	// changeRates and testRates count the changes and the test events of each customer.
	changeRates, testRates customerRates
	// pluginTime counts how long plugins have run again for each customer's reads. pluginRuns counts such runs that wait.
	pluginTime customerRates
	pluginRuns share.Gate
	requests   share.Gate // in progress, except publishes
	previews   share.Gate // in progress
	largePlan  sync.Mutex // held by the one that is in progress
}

// New returns a Server.
func New(opt Options) *Server {
	if opt.MaxConns == 0 {
		opt.MaxConns = maxConns
	}
	opt.IdleTimeout = cmp.Or(opt.IdleTimeout, idleTime)
	all := routes(&opt)
	s := &Server{opt: opt, routes: newRouteTable(append(all, sessionRoutes...)), document: openAPI(all)}
	s.basePath, _ = BasePath(opt.PublicURL)
	s.pluginRuns = share.Gate{Resource: relay.ResourcePluginTime, Refusals: opt.Refusals}
	s.previews = share.Gate{Resource: relay.ResourceRequests, Refusals: opt.Refusals}
	s.requests = share.Gate{Resource: relay.ResourceRequests, Refusals: opt.Refusals}
	s.http = &fasthttp.Server{
		Handler:                      s.handle,
		ErrorHandler:                 s.invalidRequest,
		HeaderReceived:               s.headerReceived,
		ExpectHandler:                s.expectContinue,
		Name:                         "edgerelay",
		ReadTimeout:                  headTime,
		WriteTimeout:                 writeTime,
		IdleTimeout:                  opt.IdleTimeout,
		ReadBufferSize:               headBytes,
		Concurrency:                  maxConns,
		NoDefaultContentType:         true,
		DisablePreParseMultipartForm: true,
		SecureErrorLogMessage:        true,
		CloseOnShutdown:              true,
		Logger:                       nullLogger{},
	}
	return s
}

// nullLogger discards protocol errors of clients. They are in the responses and not worth a log line.
type nullLogger struct{}

func (nullLogger) Printf(string, ...any) {}

// Serve handles requests until Shutdown is called.
func (s *Server) Serve(l net.Listener) error {
	return s.http.Serve(&drainListener{Listener: l, maxConns: int64(min(s.opt.MaxConns, maxConns-1)), log: s.opt.Logger})
}

// Shutdown stops listening and waits for the requests in progress.
func (s *Server) Shutdown(ctx context.Context) error {
	return s.http.ShutdownWithContext(ctx)
}
