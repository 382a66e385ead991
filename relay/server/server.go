// Package server runs a node: it creates the parts from relay/internal and connects them. Start lists the steps in
// order, and parts.go shows what implements the interfaces of each part.
package server

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/cluster/sleep"
	"github.com/omnisales/edgerelay/plugins"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/catalogue"
	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/internal/api"
	"github.com/omnisales/edgerelay/relay/internal/api/openid"
	"github.com/omnisales/edgerelay/relay/internal/api/stream"
	"github.com/omnisales/edgerelay/relay/internal/attention"
	"github.com/omnisales/edgerelay/relay/internal/cputurn"
	"github.com/omnisales/edgerelay/relay/internal/deliver"
	"github.com/omnisales/edgerelay/relay/internal/deliver/wire"
	"github.com/omnisales/edgerelay/relay/internal/replica"
	"github.com/omnisales/edgerelay/relay/internal/replica/clock"
	"github.com/omnisales/edgerelay/relay/internal/replica/reconcile"
	"github.com/omnisales/edgerelay/relay/internal/share"
	"github.com/omnisales/edgerelay/relay/server/internal/certreload"
	"github.com/omnisales/edgerelay/relay/server/internal/logrepeat"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
)

// Machine is what a node uses of the program and the machine that run it. Package servertest has one in memory.
type Machine struct {
	Version  string    // of the program
	Compiler []string  // the command line of a child process that runs plugins.CompileChild
	Log      io.Writer // gets the log
	Listen   func(network, address string) (net.Listener, error)
	// EagerCompiler runs the compiler at normal priority. By default, deliveries have priority over it.
	EagerCompiler bool
	// Dial connects to other nodes and to receivers. If it is nil, they are reached by TCP.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
	// Resolver looks up the hosts of receivers. If it is nil, the node asks --dns-server or the system's servers.
	Resolver wire.Resolver
	// Disk holds the databases. If it is nil, they are in the data directory.
	Disk cluster.FS
	// Memory is how many bytes the node may use. If it is 0, the node owns the process: it uses the memory of the
	// container or machine, and sets the Go runtime's limits.
	Memory uint64
}

// Node is a running node. Start sets its fields from top to bottom, and they don't change afterwards.
type Node struct {
	config   Config                 // with the addresses that the node has chosen
	live     atomic.Pointer[Config] // as given; Reload replaces it
	machine  Machine
	log      *slog.Logger
	logLevel slog.LevelVar
	ctx      context.Context // ends when the node fails or stops
	fail     context.CancelCauseFunc
	undo     []func() // for each step of Start

	name        atomic.Value // string: self.ID once it is known, for the goroutines of the databases
	savingFault sync.Once

	adminKey, joinToken string
	openID              *openid.Provider // nil without --oidc-issuer
	certificates        certificates
	watched             []*certreload.File
	memory              memoryShares
	cores               *cputurn.Cores
	files               fileShares

	listener        *apiListener
	endStartup      func()       // hands the listener over to the API
	inboundListener net.Listener // nil without --inbound-addr
	self            relay.Node
	cluster         *cluster.Node
	strangers       chan cluster.Stranger // nodes of other clusters that this one has met
	joined          clusterIdentity

	clock         *clock.Clock
	keyring       *access.Keyring
	keys          *access.KeyStore
	authenticator *access.Authenticator
	webhooks      *registry.Registry
	types         *catalogue.Types
	eventMetrics  *eventMetrics
	refusals      *share.Refusals

	replicas *replica.Service
	plugins  *plugins.Host
	tracer   tracer // nil without a collector
	engine   *deliver.Engine
	streams  *stream.Hub
	judge    *attention.Judge
	api      *api.Server

	concerns atomic.Pointer[concern.List] // refreshConcerns writes it, and the metrics read it
}

// Start starts a node, and returns when it serves the API. A node may wait for others for any length of time. If ctx
// ends meanwhile, Start returns its error. Later, ctx has no effect: the node runs until Stop is called.
func Start(ctx context.Context, config Config, machine Machine) (*Node, error) {
	if err := config.Check(); err != nil {
		return nil, err
	}
	n := &Node{config: config, machine: machine, strangers: make(chan cluster.Stranger, 1)}
	n.live.Store(&config)
	n.ctx, n.fail = context.WithCancelCause(context.Background())
	n.openLog()
	for _, step := range []func(context.Context) error{
		n.readKeys,
		n.shareMachine,
		n.listen, // before anything is written, because an address in use is the most likely mistake
		n.listenInbound,
		n.openDatabases,
		n.joinCluster,
		n.loadSecrets,
		n.newReplicas,
		n.openPlugins,
		n.startTracer,
		n.startEngine,
		n.startStreams,
		n.startReplicas,
		n.watchStrangers,
		n.watchDamage,
		n.serveAbsence,
		n.newJudge,
		n.serveAPI,
		n.serveInbound,
		n.announceAttention,
		n.watchUsage,
	} {
		if err := step(ctx); err != nil {
			n.close()
			return nil, n.restartIfDamaged(err)
		}
	}
	if n.ctx.Err() != nil { // the node has failed already, and Stop returns the reason
		return n, nil
	}
	n.log.Info("edgerelay is up", "api", n.URL(), "data", config.DataDir, "node", n.self.ID, "version", machine.Version)
	return n, nil
}

// URL returns the address of the API.
func (n *Node) URL() string { return n.config.url(n.listener) }

// Done is closed when the node stops serving: because it has failed, or in Stop after --shutdown-delay. Stop returns
// the reason of a failure.
func (n *Node) Done() <-chan struct{} { return n.ctx.Done() }

// ErrRemoved is the error of Stop if the node was removed from its cluster.
var ErrRemoved = reconcile.ErrNodeRemoved

// Stop stops the node. It keeps serving for --shutdown-delay, hands its partitions over, and waits for attempts and
// requests in progress for at most --drain-timeout. Then it aborts them. A node that has failed stops at once.
func (n *Node) Stop() error {
	defer n.close()
	n.api.AnnounceStop()
	n.delayStop()
	n.fail(context.Canceled)
	switch cause := context.Cause(n.ctx); {
	case errors.Is(cause, context.Canceled):
		return n.drain()
	case errors.Is(cause, ErrRemoved):
		return errors.Join(cause, n.drain())
	default:
		return n.restartIfDamaged(cause)
	}
}

// delayStop keeps the node serving for --shutdown-delay, while /readyz returns 503.
func (n *Node) delayStop() {
	delay := n.live.Load().ShutdownDelay
	if delay == 0 || n.ctx.Err() != nil {
		return
	}
	n.replicas.Leaders.AnnounceStop()
	n.log.Info("shutting down: still serving, so that load balancers notice that the node is not ready", "for", delay)
	sleep.For(n.ctx, delay)
}

// refreshGrace is how long after --drain-timeout a node waits for a new refresh token. An aborted attempt is repeated,
// but a lost token needs a new login. With the default timeout, this covers the longest token request.
const refreshGrace = 10 * time.Second

func (n *Node) drain() error {
	timeout := n.live.Load().DrainTimeout
	n.log.Info("shutting down: waiting for in-flight deliveries. Send the signal again to exit now", "at_most", timeout)
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	refreshes, cancelRefreshes := context.WithTimeout(context.Background(), timeout+refreshGrace)
	defer cancelRefreshes()

	n.replicas.Leaders.TransferAll(ctx) // first, so that no partition has to wait for an election
	n.engine.Tokens.Drain(refreshes)
	if refreshes.Err() != nil {
		n.log.Warn("stopped waiting for token refreshes: their webhooks may need a new login")
	}
	n.engine.Drain(ctx)
	n.streams.Close() // streams don't end by themselves

	err := n.api.Shutdown(ctx)
	if errors.Is(err, context.DeadlineExceeded) {
		n.log.Warn("API requests in progress were aborted")
		return nil
	}
	return err
}

// onStop registers a function that undoes a step of Start. The functions are called in reverse order.
func (n *Node) onStop(undo func()) { n.undo = append(n.undo, undo) }

// runUntilStop starts each loop in a goroutine. When the node stops, it ends their context and waits for them.
func (n *Node) runUntilStop(ctx context.Context, loops ...func(context.Context)) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	for _, loop := range loops {
		running.Go(func() { loop(ctx) })
	}

	n.onStop(func() {
		cancel()
		running.Wait()
	})
}

func (n *Node) close() {
	for _, undo := range slices.Backward(n.undo) {
		undo()
	}
	n.fail(context.Canceled)
}

func (n *Node) openLog() {
	n.logLevel.Set(n.config.LogLevel.Level)
	options := &slog.HandlerOptions{Level: &n.logLevel}
	var format slog.Handler = slog.NewTextHandler(n.machine.Log, options)
	if n.config.LogFormat == "json" {
		format = slog.NewJSONHandler(n.machine.Log, options)
	}

	handler := logrepeat.New(format)
	n.onStop(handler.Close)
	n.log = slog.New(handler)
}
