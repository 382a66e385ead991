package server

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/plugins"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/docs"
	"github.com/omnisales/edgerelay/relay/events/catalogue"
	"github.com/omnisales/edgerelay/relay/input/userinput"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/internal/api"
	"github.com/omnisales/edgerelay/relay/internal/api/live"
	"github.com/omnisales/edgerelay/relay/internal/api/publishing"
	"github.com/omnisales/edgerelay/relay/internal/api/stats"
	"github.com/omnisales/edgerelay/relay/internal/api/stream"
	"github.com/omnisales/edgerelay/relay/internal/cputurn"
	"github.com/omnisales/edgerelay/relay/internal/deliver"
	"github.com/omnisales/edgerelay/relay/internal/deliver/sender"
	"github.com/omnisales/edgerelay/relay/internal/intake"
	"github.com/omnisales/edgerelay/relay/internal/replica"
	"github.com/omnisales/edgerelay/relay/internal/replica/metadata"
	"github.com/omnisales/edgerelay/relay/internal/share"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
	"github.com/omnisales/edgerelay/relay/internal/tracing"
	"github.com/omnisales/edgerelay/relay/ui"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
	"github.com/omnisales/edgerelay/relay/webhooks/retry"
)

// The steps of Start, in their order. Each one needs those before it.

func (n *Node) readKeys(context.Context) (err error) {
	if n.adminKey, err = readAdminKey(n.config.AdminKeyFile); err != nil {
		return err
	}
	if n.joinToken, err = readJoinToken(n.config.JoinTokenFile); err != nil {
		return err
	}
	n.openID, err = n.config.openIDProvider()
	if err != nil {
		return err
	}
	n.certificates, err = n.config.openCertificates(n.log)
	return err
}

// shareMachine divides cores, memory and file descriptors among the parts.
func (n *Node) shareMachine(context.Context) (err error) {
	cores := runtime.GOMAXPROCS(0)
	if n.machine.Memory > 0 {
		n.memory = shareMemory(n.machine.Memory, int64(n.config.CacheBytes))
	} else {
		// A blocking disk sync occupies one P. If there were only as many Ps as cores, a sync would stop everything
		// else on a small machine. Many more Ps would harm too, because the garbage collector uses a quarter of them
		// and all idle ones.
		if os.Getenv("GOMAXPROCS") == "" {
			runtime.SetDefaultGOMAXPROCS() // it respects the CPU quota of a container
			cores = runtime.GOMAXPROCS(0)
			runtime.GOMAXPROCS(cores + 2)
		}
		relaxTimers()
		n.memory = useMemory(int64(n.config.CacheBytes), n.log)
		// The live heap of a node is small, so under load it would be collected many times per second, each time on
		// every core. The ballast is never touched and takes no memory, but lets more garbage accumulate.
		ballast := make([]byte, n.memory.ballast)
		releasePages(ballast) // Go writes to all of them if one was used before
		n.onStop(func() { runtime.KeepAlive(ballast) })
	}
	n.cores = cputurn.New(cores)
	n.files, err = n.config.openFiles(n.memory, cores, n.log)
	return err
}

func (n *Node) listen(context.Context) (err error) {
	if n.config.DebugAddr != "" {
		stop, err := serveDebug(n.config.DebugAddr, n.log)
		if err != nil {
			return err
		}
		n.onStop(stop)
	}
	if n.listener, err = n.config.listen(&n.machine, n.certificates.apiTLS()); err != nil {
		return err
	}
	n.onStop(func() { n.listener.Close() })
	n.endStartup = n.listener.serveStartup(n.files.clients)
	n.onStop(n.endStartup)
	return nil
}

// openDatabases opens the cluster port and the databases of the raft groups.
func (n *Node) openDatabases(ctx context.Context) error {
	c := &n.config
	if err := c.chooseAddresses(ctx, n.log); err != nil {
		return cmp.Or(ctx.Err(), err)
	}
	port, err := c.listenCluster(&n.machine, n.log)
	if err != nil {
		return err
	}
	n.self = relay.Node{
		Address:       c.advertise(port),
		APIAddress:    n.listener.Addr().String(),
		Zone:          c.Zone,
		Version:       n.machine.Version,
		CommandFormat: state.Format,
	}
	options := cluster.Options{
		Dir:           c.DataDir,
		FS:            n.machine.Disk,
		NodeID:        c.NodeID,
		NewID:         c.defaultNodeID(n.self.Address),
		Merge:         partitionstate.MergeCounters,
		Format:        state.Format,
		MinPeerFormat: state.MinFormat,
		Layout:        cluster.Layout(partitionstate.Layout),
		Fatal:         n.onStorageError,
		OnStranger:    n.onStranger,
		Logger:        n.log,
		Listener:      limitPeers(port, n.files.nodes),
		MaxOpenTables: n.files.tables,
		CacheBytes:    n.memory.caches,
		SnapshotRate:  int64(c.CopyRate),
		Advertise:     n.self.Address,
		TLS:           n.certificates.clusterTLS(),
	}
	if dial := n.machine.Dial; dial != nil {
		options.Dial = func(ctx context.Context, address string) (net.Conn, error) { return dial(ctx, "tcp", address) }
	}
	if err = n.resolveFault(ctx, &options); err == nil {
		n.cluster, err = cluster.Open(options)
	}
	if err != nil {
		if port != nil {
			port.Close()
		}
		return fmt.Errorf("open data directory %s: %w", c.DataDir, err)
	}
	n.onStop(func() { n.cluster.Close() })
	if n.self.ID, _, _ = strings.Cut(n.cluster.ServerID(), "/"); c.NodeID != "" && c.NodeID != n.self.ID {
		n.log.Warn("ignoring the node id: the data directory already has one", "node", n.self.ID, "given", c.NodeID)
	}
	c.NodeID = n.self.ID // a reloaded certificate must have this name
	n.name.Store(n.self.ID)
	n.watchCertificates()
	return nil
}

func (n *Node) joinCluster(ctx context.Context) (err error) {
	if n.joined, err = n.findCluster(ctx); err != nil {
		return cmp.Or(ctx.Err(), err)
	}
	n.endStartup()
	return nil
}

// loadSecrets creates what all later parts use: the cluster's keys, the clock, and the copies of metadata in memory.
func (n *Node) loadSecrets(context.Context) (err error) {
	if n.keyring, err = access.NewKeyring(n.joined.secrets...); err != nil {
		return err
	}
	n.keys, n.webhooks, n.types = access.NewKeyStore(), registry.New(), catalogue.New()
	n.webhooks.Types = n.types
	n.authenticator = access.NewAuthenticator(n.keys, n.adminKey, loopback(n.config.HTTPAddr), n.keyring)
	if n.openID != nil {
		n.authenticator.AdmitPeople(n.cluster.ClusterID(), n.openID.Digest(), n.config.grants())
	}
	n.eventMetrics = newEventMetrics()
	if n.clock, err = n.config.dir().OpenClock(); err != nil {
		return err
	}
	n.refusals = share.NewRefusals(n.clock.Now)
	return nil
}

// newReplicas creates the replicas of the raft groups. They start once everything that reads from them exists.
func (n *Node) newReplicas(context.Context) error {
	c, record := &n.config, n.joined.record
	n.replicas = replica.New(replica.Options{
		Node:                 n.cluster,
		Self:                 n.self,
		Partitions:           record.Partitions,
		Voters:               record.InitialVoters(),
		Founders:             record.Addresses(),
		ResolvePeers:         c.peers,
		Fatal:                n.fail,
		Keyring:              n.keyring,
		SaveKeys:             func(keys []byte) error { return n.joined.bootstrapper.ReplaceSecret(keys, c.dir().SaveSecret) },
		KeyFile:              n.keyFile(),
		ReplaceDeadAfter:     time.Duration(c.ReplaceDead),
		AutoRepartitionAfter: repartitionDelay,
		Registry:             n.webhooks,
		Types:                n.types,
		KeyStore:             n.keys,
		Retention:            n.retention,
		RetentionBytes:       n.retentionBytes,
		MaxPending:           c.MaxBacklog,
		Cores:                n.cores,
		Refusals:             n.refusals,
		FreeDisk:             n.cluster.DiskSpace,
		PublicURL:            c.PublicURL,
		Committed:            n.eventMetrics.Committed,
		Logger:               n.log,
		Clock:                n.clock,
	})
	n.replicas.Cluster.Certificates, n.replicas.Cluster.WithoutJoin = n.certificates.describe, len(c.Join) == 0
	n.replicas.Cluster.Settings = n.sharedSettings
	n.replicas.Cluster.WatchProblems(n.incidentProblems)
	n.replicas.Cluster.WatchProblems(n.asideProblems())
	return nil
}

func (n *Node) openPlugins(context.Context) (err error) {
	c := &n.config
	n.plugins, err = plugins.Open(plugins.Options{
		Dir:           filepath.Join(c.DataDir, "plugins"),
		Compile:       n.machine.Compiler,
		NoDeliveries:  n.machine.EagerCompiler,
		Module:        n.replicas.Metadata.ReadModule,
		Secret:        n.keyring.PluginSecret,
		MaxOutput:     c.MaxEventBytes,
		StrictNumbers: c.StrictNumbers,
		Logger:        n.log,
		Limits: plugins.Limits{
			ModuleBytes:      c.PluginModuleBytes,
			Memory:           c.PluginMemoryBytes,
			Fuel:             c.PluginFuel,
			Images:           n.files.images,
			MaxResidentBytes: n.memory.plugins,
		},
	})
	if err == nil {
		n.onStop(func() { n.plugins.Close() })
	}
	return err
}

// tracer makes the spans of events. *tracing.Tracer implements it.
type tracer interface {
	publishing.Tracer
	deliver.Tracer
}

// startTracer starts the tracer if a collector is set. When the node stops, the tracer sends the remaining spans.
func (n *Node) startTracer(context.Context) error {
	t, err := tracing.New(tracing.Options{
		Endpoint:    n.config.OTLPEndpoint,
		Environment: os.Environ(),
		NodeID:      n.self.ID,
		Version:     n.machine.Version,
		Logger:      n.log,
	})
	if t == nil {
		return err
	}
	n.tracer = t
	n.onStop(t.Close)
	return nil
}

// startEngine starts the engine that makes the attempts.
func (n *Node) startEngine(context.Context) error {
	c := &n.config
	mailServer, err := c.mailServer()
	if err != nil {
		return err
	}
	client, err := n.newClient()
	if err != nil {
		return err
	}
	brokers := newBrokerPool()
	delivered := &stats.DeliveredTypes{Queries: n.replicas.Events, Now: n.clock.Now, Retention: n.retention}
	n.engine = deliver.New(deliver.Options{
		Preparer: sender.Preparer{
			Keys:       n.keyring,
			FieldAAD:   access.FieldAAD,
			Client:     client,
			AWSRoles:   c.awsFlags.roles(),
			TenantName: n.keys.TenantName,
			PublicURL:  c.PublicURL,
			Settings:   n.keys.SettingsOf,
			Mail:       mailServer,
			Brokers:    brokers,
			Dialer:     client,
			Delivered:  delivered.Of,
		},
		Registry:             n.webhooks,
		Types:                n.webhooks.Types,
		MaxEventBytes:        c.eventLimit(),
		NodeID:               n.self.ID,
		Peers:                n.replicas.Quotas,
		EgressPeers:          replica.EgressPeers{Metadata: n.replicas.Metadata},
		Logins:               metadata.Logins{Group: n.replicas.Metadata},
		MaxInFlight:          n.files.attempts,
		MaxPerHost:           c.MaxInFlightHost,
		OneTenant:            n.keys.OneTenant,
		Refusals:             n.refusals,
		DetailBytesPerSecond: c.EvidenceBytes,
		MaxRetryAfter:        c.MaxRetryAfter,
		Metrics:              n.eventMetrics,
		Tracer:               n.tracer,
		Logger:               n.log,
		Now:                  n.clock.Now,
		Plugins:              n.plugins,
		Down:                 n.replicas.Outages.Down,
		Quarantine:           n.quarantine,
		CrashesElsewhere:     n.replicas.CrashesElsewhere,
		Abort: func() {
			client.Close()
			brokers.Close()
			if mailServer != nil {
				mailServer.Close()
			}
			n.plugins.Close() // last, because on_error may send the original event of an aborted plugin
		},
	})
	n.replicas.Cluster.Egress = n.engine.Egress.Problem
	n.replicas.Cluster.WatchProblems(n.engine.Problems)
	n.onStop(n.engine.Close)
	return nil
}

func (n *Node) startStreams(context.Context) error {
	n.streams = stream.New(stream.Options{
		Partitions:  n.replicas.Partitions,
		Repairs:     n.replicas.Partitions.Repairs,
		Registry:    n.webhooks,
		MaxStreams:  n.files.streams,
		OneTenant:   n.keys.OneTenant,
		Refusals:    n.refusals,
		RingBytes:   8 << 20,
		TotalBytes:  n.memory.streams,
		CursorCodec: n.keyring.CursorCodec(),
		Logger:      n.log,
		Encoder: live.Encoder{
			Types:          n.types,
			Registry:       n.webhooks,
			KeyStore:       n.keys,
			Keyring:        n.keyring,
			DeletedWebhook: n.replicas.Changes.DeletedWebhookID,
			PublicURL:      n.config.PublicURL,
		},
	})
	n.onStop(n.streams.Close)
	return nil
}

func (n *Node) startReplicas(context.Context) error {
	err := n.replicas.Start(replica.Consumers{
		Deliveries: n.engine,
		Obstacles:  n.engine.Obstacles,
		Quotas:     n.engine.Quotas,
		Plugins:    n.plugins,
		OnApplied:  n.streams.Notify,

		PluginCrashes: n.engine.PluginCrashes,
		GroupBacklogs: n.engine.GroupBacklogs,
	})
	if err != nil {
		return err
	}
	n.onStop(n.replicas.Close)
	n.joined.bootstrapper.ServeJoins(n.replicas.Cluster)
	return nil
}

func (n *Node) serveAPI(ctx context.Context) (err error) {
	if n.api, err = n.newAPI(); err != nil {
		return err
	}
	// Every start begins with an election, which takes a fraction of a second on a single node. Connections wait in the
	// listener's queue until then. If there is no majority after startupWait, the API starts anyway and returns 503.
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for began := time.Now(); n.replicas.Cluster.Ready() != nil && time.Since(began) < startupWait; <-tick.C {
		if ctx.Err() != nil || n.ctx.Err() != nil {
			break
		}
	}
	unprotected := n.adminKey == "" && !loopback(n.config.HTTPAddr)
	if unprotected && n.replicas.Metadata.CheckReplayed() == nil && !n.keys.HasAdmin(n.clock.Now().Unix()) {
		return userinput.Mistake("--http-addr " + n.config.HTTPAddr + adminKeyRequired)
	}
	go func() {
		n.fail(fmt.Errorf("serve the API: %w", cmp.Or(n.api.Serve(n.listener), net.ErrClosed))) // no effect after Stop
	}()
	return nil
}

func (n *Node) newAPI() (*api.Server, error) {
	c, replicas := &n.config, n.replicas
	pages, err := ui.New()
	if err != nil {
		return nil, err
	}
	return api.New(api.Options{
		Intake: intake.New(intake.Options{
			Types:         n.types,
			Inbound:       replicas.Metadata.Inbound,
			Meta:          replicas.Changes,
			Acceptor:      replicas.Publisher,
			Cores:         n.cores,
			MaxEventBytes: c.eventLimit(),
			StrictNumbers: c.StrictNumbers,
			Now:           n.clock.Now,
			Random:        rand.Reader,
		}),
		Meta:             pluginStore{replicas.Changes},
		Keys:             replicas.Changes,
		Idempotency:      replicas.Changes,
		Partitions:       replicas.Events,
		Jobs:             replicas.Jobs,
		Backups:          replicas,
		Backlogs:         replicas,
		Judge:            n.judge,
		Health:           replicas.Cluster,
		Cluster:          replicas.Cluster,
		Lease:            replicas.Metadata,
		KeyRotation:      replicas.KeyRotation,
		Comparer:         replicas.Comparer,
		Tester:           tester{n.engine, replicas.Events},
		Plugins:          pluginHost{n.plugins, replicas},
		Deliveries:       n.engine,
		Streams:          n.streams,
		Registry:         n.webhooks,
		Types:            n.types,
		KeyStore:         n.keys,
		Keyring:          n.keyring,
		Authenticator:    n.authenticator,
		OpenID:           n.openID,
		Inbound:          n.inboundOptions(),
		UIFiles:          pages,
		Manual:           docs.New(),
		Metrics:          n.metrics(),
		Refusals:         n.refusals,
		Publishes:        n.eventMetrics,
		Tracer:           n.tracer,
		Logger:           n.log,
		Now:              n.clock.Now,
		Random:           rand.Reader,
		Policy:           n.policy(),
		Retention:        n.replicas.Partitions.Retention,
		Mail:             c.SMTPURL != "",
		AWSRoles:         c.awsFlags.roles(),
		RequireHTTPS:     c.RequireHTTPS,
		AllowUnencrypted: c.AllowUnencrypted,
		Resolver:         n.resolver(),
		PublicURL:        c.PublicURL,
		DefaultRetry:     retry.Schedule(c.DefaultRetry),
		MaxEventBytes:    c.eventLimit(),
		BodyBytes:        n.memory.bodies,
		MaxModuleBytes:   c.PluginModuleBytes,
		MaxConns:         n.files.clients,
		IdleTimeout:      c.IdleTimeout,
		TrustedProxies:   c.TrustedProxies.ranges,
	}), nil
}
