// Package deliver sends events to webhooks. Every webhook has a queue in each partition, its lane. Lanes take turns,
// and workers make the attempts. DESIGN.md explains how memory stays bounded and how the cursor moves.
//
// An attempt starts only for a committed event, in the leader term of the dispatcher that received the event. A
// delivery leaves the window only when its outcome is committed. A lane that is slow, paused or failing delays no other
// lane.
//
// The Engine owns the workers. Each Dispatcher owns one goroutine that maintains its lanes. Close and Stop wait for
// them.
package deliver

import (
	"context"
	"log/slog"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/catalogue"
	"github.com/omnisales/edgerelay/relay/events/filter"
	"github.com/omnisales/edgerelay/relay/internal/deliver/egress"
	"github.com/omnisales/edgerelay/relay/internal/deliver/health"
	"github.com/omnisales/edgerelay/relay/internal/deliver/pluginchain"
	"github.com/omnisales/edgerelay/relay/internal/deliver/quota"
	"github.com/omnisales/edgerelay/relay/internal/deliver/sender"
	"github.com/omnisales/edgerelay/relay/internal/deliver/token"
	"github.com/omnisales/edgerelay/relay/internal/share"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
	"github.com/omnisales/edgerelay/relay/internal/systemevent"
)

// Registry looks up webhooks and their plugins. registry.Registry implements it.
type Registry interface {
	egress.Registry
	systemevent.Matcher
	// Chain returns a webhook's plugins at a revision. Revision returns the revision for an event that is accepted now.
	Chain(ordinal, revision uint32) []relay.ResolvedPlugin
	Revision(ordinal uint32) uint32
	// ChainAfter returns the current plugins with their revision, and whether they have changed after an earlier one.
	ChainAfter(ordinal, earlier uint32) (plugins []relay.ResolvedPlugin, revision uint32, changed bool)
	// MayReuseChain reports whether a resend may use the plugins of an earlier revision.
	MayReuseChain(ordinal, revision uint32) bool
	// HasNewerRulesFilter reports whether the filter for all customers was set after an event was accepted (unix ms).
	HasNewerRulesFilter(w *relay.Webhook, acceptedAt int64) bool
	// PassesFilter runs the current filter of one webhook.
	PassesFilter(webhook uint32, e *filter.Event) (bool, error)
	// Watch calls fn after each change of a webhook, or with 0 if many changed.
	Watch(fn func(ordinal uint32)) (stop func())
}

// Plugins runs plugin chains. plugins.Host implements it.
type Plugins interface {
	// Prepared reports whether a version can run without being compiled first. Prepare waits until it can.
	Prepared(p *relay.Plugin) bool
	Prepare(ctx context.Context, p *relay.Plugin) error
	// Run overwrites out.
	Run(chain []relay.ResolvedPlugin, in *relay.ChainInput, out *relay.ChainResult)
	// RunExclusive runs a function that calls plugins outside of a delivery. One function runs at a time, and tenants
	// take turns. It returns the error of run, the error of ctx, or an error if the tenant has too many calls waiting.
	RunExclusive(ctx context.Context, tenant uint32, run func() error) error
}

// Options configure an Engine. Fields are required unless their comment names a default.
type Options struct {
	Registry Registry
	// Preparer has what sending needs. New sets its Tokens.
	sender.Preparer
	// Types and MaxEventBytes check the responses that become events. Only webhooks with a ResponseEvent need them.
	Types         *catalogue.Types
	MaxEventBytes int
	NodeID        string
	Plugins       Plugins
	// MaxInFlight is the limit of attempts in flight over all webhooks.
	MaxInFlight int
	// MaxPerHost is the limit of attempts in flight to one destination host.
	MaxPerHost int
	// OneTenant reports whether only one tenant exists; nil: there may be more.
	OneTenant func() bool
	// Refusals gets the owners that exceed a share; nil: nothing does.
	Refusals *share.Refusals
	// DetailBytesPerSecond limits the captured details of successful attempts, per webhook.
	DetailBytesPerSecond int
	// MaxRetryAfter is the longest pause that a receiver can ask for.
	MaxRetryAfter time.Duration
	// Down is called when webhook.failing is raised for a webhook. It must not block.
	Down func(w *relay.Webhook, since time.Time)
	// Quarantine pauses a webhook until its plugins are changed or the crashing version is released.
	Quarantine func(w *relay.Webhook, q relay.Quarantine)
	// CrashesElsewhere returns the Engine.PluginCrashes of the other nodes that answer quickly.
	CrashesElsewhere func(webhook uint32) []relay.PluginCrashes
	// Peers are the other nodes of the cluster. If it is nil, this node owns the quota of every webhook.
	Peers quota.Peers
	// EgressPeers send the attempts to receivers that only this node can't reach; nil: no node does.
	EgressPeers egress.Peers
	// Logins stores refresh tokens. Only webhooks that have one need it.
	Logins token.Logins
	// Abort makes the calls of Client, Mail, Brokers and Plugins fail at once. Close calls it.
	Abort func()
	// Metrics observes the results of attempts; nil: nothing does.
	Metrics Metrics
	// Tracer makes the spans of deliveries; nil: nothing does.
	Tracer Tracer
	Logger *slog.Logger
	Now    func() time.Time
}

// Metrics observes the results of attempts. relay/server implements it.
type Metrics interface {
	// Delivered is called after a receiver accepted an event. took is the time since the event was due here.
	Delivered(took time.Duration)
	// AttemptFailed gets the attempt's error, which starts with a stable code.
	AttemptFailed(err string)
}

// Tracer makes the spans of deliveries whose event belongs to a trace. tracing.Tracer implements it.
type Tracer interface {
	// StartAttempt starts the span of an attempt, and adds those of what came before it. It returns the trace context
	// for the receiver. The caller must call end with the attempt's outcome.
	StartAttempt(a *relay.TracedAttempt) (sent *relay.TraceContext, end func(o *relay.Outcome))
}

// Engine makes the attempts of all partitions that this node leads.
type Engine struct {
	// Quotas has the limits of all webhooks. Engine.mu may be held when its lock is taken, never the other way round.
	Quotas  *quota.Manager
	Egress  *egress.Router
	Tokens  *token.Cache
	opt     Options
	bounds  bounds
	unwatch func()
	stats   counters

	chains          *pluginchain.Scheduler
	pluginErrors    pluginchain.Errors
	costlyRules     ruleSlots
	attemptsPerPass int // see burstRest

	// mu guards all fields from workers to batchBytes, and everything that dispatchers, lanes and endpoints share.
	mu         sync.Mutex
	workers    workerPool
	closed     bool
	leading    map[*Dispatcher]bool
	handedOver map[*Dispatcher]bool // stopped for a leader change, with attempts in flight
	draining   bool                 // the node is about to stop; no attempt starts
	endpoints  map[uint32]*endpoint
	refusedBy  map[uint32]health.NodeRefusal // for the endpoints whose last attempt has failed
	capacity   capacity
	bursts     burstRest
	details    detailsWindow
	batchBytes share.Pool // of the batches in flight
	quit       chan struct{}
	stopping   sync.WaitGroup // every goroutine of the engine
}

// New starts an Engine. Close stops it.
func New(opt Options) *Engine {
	e := &Engine{
		opt:        opt,
		bounds:     windowBounds,
		leading:    map[*Dispatcher]bool{},
		handedOver: map[*Dispatcher]bool{},
		chains:     pluginchain.New(opt.Plugins.Run, opt.Now),
		endpoints:  map[uint32]*endpoint{},
		refusedBy:  map[uint32]health.NodeRefusal{},
		quit:       make(chan struct{}),
	}
	e.workers.work.L = &e.mu
	e.costlyRules.taken = make(chan struct{}, max(1, runtime.GOMAXPROCS(0)/2))
	e.attemptsPerPass = attemptsPerCore * runtime.GOMAXPROCS(0)
	e.capacity = capacity{opt: &e.opt, hosts: map[string]*slots{}}
	e.workers.spare.New = func() any { return &worker{engine: e} }
	e.Tokens = token.NewCache(opt.Client.Do, opt.MaxRetryAfter, opt.Logins)
	e.opt.Tokens = e.Tokens
	e.Quotas = quota.New(quota.Options{
		Peers:   opt.Peers,
		Webhook: opt.Registry.Webhook,
		Demand:  e.demand,
		Logger:  opt.Logger,
		Now:     opt.Now,
	})
	e.Egress = egress.New(egress.Options{
		Peers:    opt.EgressPeers,
		Registry: opt.Registry,
		Preparer: &e.opt.Preparer,
		Logger:   opt.Logger,
	})
	e.unwatch = opt.Registry.Watch(e.webhookChanged)
	e.stopping.Go(e.followQuotas)
	return e
}

// Close aborts the attempts in flight and stops the workers. All dispatchers must have been stopped before.
func (e *Engine) Close() {
	e.unwatch()
	e.mu.Lock()
	e.closed = true
	close(e.quit)
	e.workers.looking, e.workers.idle = e.workers.looking+e.workers.idle, 0
	e.workers.work.Broadcast()
	e.mu.Unlock()
	e.Egress.Abort()
	e.opt.Abort()
	e.Tokens.Close()
	e.stopping.Wait()
	e.Egress.Close()
	e.chains.Close()
	e.Quotas.Close()
}

// webhookChanged applies a changed webhook, or all webhooks for 0, to lanes and endpoints.
func (e *Engine) webhookChanged(ordinal uint32) {
	e.Quotas.WebhookChanged(ordinal)
	if ordinal == 0 || e.ignoresPluginErrors(ordinal) {
		e.pluginErrors.Forget(e.ignoresPluginErrors)
	}

	e.mu.Lock()
	defer e.mu.Unlock()
	for d := range e.leading {
		if ordinal == 0 {
			for _, l := range d.lanes {
				l.refresh()
			}
		} else if l := d.lanes[ordinal]; l != nil {
			l.refresh()
		}
		d.wake()
	}
	if ep := e.endpoints[ordinal]; ep != nil {
		ep.dropIfIdle()
	} else if ordinal == 0 {
		for _, ep := range e.endpoints {
			ep.dropIfIdle()
		}
	}
}

// counters count since the start of the engine.
type counters struct {
	succeeded, failed, filtered, superseded, retried, dead, micros atomic.Uint64
}

// Stats are the engine's numbers for metrics and for operators.
type Stats struct {
	Succeeded, Failed uint64 // attempts
	Filtered          uint64 // deliveries
	Superseded        uint64
	Retried, Dead     uint64
	AttemptSeconds    float64
	InFlight, Workers int
	// ChainsRunning counts running plugin chains, Waiting the deliveries that wait for a slot to run theirs.
	ChainsRunning, Waiting int
	Queued                 int   // deliveries waiting in memory
	WindowEvents           int   // events in memory for new deliveries
	WindowBytes            int64 // size of their bodies
	Backlog                int   // lanes with deliveries that are only on disk
	Webhooks               WebhookStates
	Breakers               quota.Breakers
}

// WebhookStates counts the webhooks that have had deliveries on this node. Each is counted once, in the first state that
// applies.
type WebhookStates struct {
	Held        int // paused, off or quarantined
	BreakerOpen int
	Backlog     int // some of its deliveries are on disk only
	Delivering  int
}

// add counts the webhook of an endpoint.
func (s *WebhookStates) add(ep *endpoint) {
	switch {
	case len(ep.lanes) == 0:
	case ep.lanes[0].paused: // then all of them are
		s.Held++
	case ep.breaker.Open():
		s.BreakerOpen++
	case slices.ContainsFunc(ep.lanes, (*lane).hasBacklog):
		s.Backlog++
	default:
		s.Delivering++
	}
}

// Stats returns the current numbers.
func (e *Engine) Stats() Stats {
	s := Stats{
		Succeeded:      e.stats.succeeded.Load(),
		Failed:         e.stats.failed.Load(),
		Filtered:       e.stats.filtered.Load(),
		Superseded:     e.stats.superseded.Load(),
		Retried:        e.stats.retried.Load(),
		Dead:           e.stats.dead.Load(),
		AttemptSeconds: float64(e.stats.micros.Load()) / 1e6,
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	s.Workers, s.Breakers = e.workers.count, e.Quotas.Breakers()
	s.ChainsRunning, s.Waiting = e.chains.Stats()
	for d := range e.leading {
		s.InFlight += d.inFlight
		s.Queued += d.queued
		s.WindowEvents += len(d.window.events)
		s.WindowBytes += d.window.bytes.Load()
		for _, l := range d.lanes {
			if l.hasBacklog() {
				s.Backlog++
			}
		}
	}
	for _, ep := range e.endpoints {
		s.Webhooks.add(ep)
	}
	return s
}

// Succeeded returns Stats.Succeeded without the cost of Stats.
func (e *Engine) Succeeded() uint64 { return e.stats.succeeded.Load() }

// StartDispatcher starts delivering the events of a partition that this node leads in a term. Before it returns it
// reads only a few rows; everything else is read in the background.
func (e *Engine) StartDispatcher(partition partitionstate.Leader, term uint64) partitionstate.Dispatcher {
	d := newDispatcher(e, partition)
	e.mu.Lock()
	e.leading[d] = true
	e.mu.Unlock()
	e.opt.Logger.Debug("dispatching", "term", term, "cursor", d.cursor.at)
	d.wg.Go(d.run)
	if d.predecessors != nil {
		e.stopping.Go(d.predecessors.run)
	}
	return d
}
