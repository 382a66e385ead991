// Package cluster runs raft groups over two Pebble databases per node. One holds the logs of all groups and is synced
// at every write. The other holds their state; it needs no write-ahead log, because the raft log takes its place. The
// package knows nothing about webhooks: a StateMachine defines what entries mean.
//
// It guarantees that
//
//   - an entry whose proposal succeeded is on the disks of a majority and applied here;
//   - after a crash at any moment, every such entry is still there and applied exactly once;
//   - the log is never truncated beyond the state that is on disk.
//
// A failed write ends the process (Options.Fatal). DESIGN.md explains how this works.
//
// Open starts the node's goroutines and StartGroup those of a group; Close stops all of them and waits for them.
package cluster

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"

	"github.com/omnisales/edgerelay/cluster/compression"
	"github.com/omnisales/edgerelay/cluster/internal/diskfs"
	"github.com/omnisales/edgerelay/cluster/internal/tables"
	"github.com/omnisales/edgerelay/cluster/mux"
)

// FS is a file system.
type FS = vfs.FS

// Options configures a Node. Dir, Merge, and either NodeID or NewID are required.
type Options struct {
	Dir    string
	FS     FS // the operating system's by default
	NodeID string
	// NewID is the node's id if NodeID is empty and the directory is new. An existing directory knows its node's id.
	NewID string
	// Merge appends the sum of two values to dst. It must be associative and commutative and must never fail. It is
	// part of the disk format.
	Merge  func(dst, a, b []byte) []byte
	Logger *slog.Logger
	// Format is the newest format of the state machines' data that the program knows. See RequireFormat.
	Format int
	// MinPeerFormat is the oldest Format of other nodes. This node refuses connections with older ones.
	MinPeerFormat int
	Layout        Layout
	// Fatal is called when the node can no longer trust its disk: a write failed, or an entry cannot be decoded. By
	// default it ends the process. After ErrConflict and ErrClone, the node can also be closed in order.
	Fatal func(error)
	// The state is flushed and the log truncated after FlushBytes of log or after FlushInterval. The defaults are 16
	// MiB and 60 s.
	FlushBytes    int64
	FlushInterval time.Duration
	// MaxPendingBytes limits the unanswered proposals of each group. Above it, Propose returns ErrOverloaded. The
	// default is 64 MiB.
	MaxPendingBytes int64
	// MaxOpenTables is about how many table files each of the two databases keeps open. The default is 500.
	MaxOpenTables int
	// SnapshotRate limits how many bytes per second a snapshot is sent with after compression, as long as the log has
	// room for new entries meanwhile. The default is 16 MiB.
	SnapshotRate int64
	// CacheBytes limits the memory for cached blocks and recent writes of the state. The cache grows to this size with
	// the data. The default is 120 MiB.
	CacheBytes int64
	// HeartbeatTimeout is raft's heartbeat timeout and its election timeout. The default is one second. A group whose
	// only voter is this node does not wait for it.
	HeartbeatTimeout time.Duration

	// Listener accepts connections of other nodes, and Advertise is its address for them. If Listener is nil, the node
	// stays alone.
	Listener  net.Listener
	Advertise string
	Dial      func(ctx context.Context, address string) (net.Conn, error) // TCP by default
	// TLS returns the configuration of a new connection. It contains this node's certificate, with NodeID among its DNS
	// names, and the cluster's CA as RootCAs. Without TLS, all nodes must be on loopback.
	TLS func() *tls.Config
	// OnStranger is called whenever a node of another cluster connects or answers. It must not block, and may be nil.
	OnStranger func(Stranger)
}

// Node runs this process's replicas of raft groups.
type Node struct {
	opt           Options
	log           *pebble.DB
	state         *pebble.DB
	identity      identity
	isNew         bool
	flusher       *flusher
	cache         *cache
	bulk          tables.Bulk
	reclaimCuts   tables.Cuts
	filters       tables.FilterBudget
	secureDeleter secureDeleter
	ballast       *diskfs.Ballast
	faults        testFaults
	mesh          *mux.Mesh
	disk          stallDetector
	ctx           context.Context // ends with Close
	cancel        context.CancelFunc
	callSlots     chan struct{}  // one for each call in progress
	serving       sync.WaitGroup // requests of other nodes in progress

	sendSlots, receiveSlots chan struct{} // one for each snapshot transfer in progress
	snapshotsSent           atomic.Int64  // since the start

	callSpans [256]atomic.Pointer[func([]byte) compression.Spans] // by method: see CompressCalls

	stateFlushBytes atomic.Int64 // how much of a memtable is used before a flush; written by followData

	progress  *progressFile
	witness   *witness
	run       string                 // random id of this start
	lostIn    atomic.Value           // string: the last run that found writes lost, or ""
	olderThan atomic.Pointer[string] // a node that has seen a newer state of this disk, or nil
	withdrawn atomic.Bool
	watching  sync.WaitGroup // watchDisks

	recheckingTable sync.Mutex // keeps a slow recheckDamagedTable from ending the report of another table

	mu            sync.Mutex
	incidents     []Incident
	groups        []*Group
	methods       [256]CallHandler
	exportBarrier func(context.Context, string, GroupID) error // remote_export.go
	closed        bool
}

// testFaults disables a safeguard, so that the crash tests can prove that they notice it. Only tests set it.
type testFaults struct{ noFlush, noIndexCheck bool }

const formatVersion = pebble.FormatValueSeparation

// Open opens or creates a node's databases.
func Open(opt Options) (*Node, error) {
	setDefaults(&opt)
	if err := (&Node{opt: opt}).checkRestored(); err != nil {
		return nil, err
	}
	return open(opt, testFaults{})
}

func open(opt Options, f testFaults) (*Node, error) {
	setDefaults(&opt)
	n := &Node{opt: opt, faults: f, callSlots: make(chan struct{}, maxCalls), sendSlots: make(chan struct{}, maxTransfers), receiveSlots: make(chan struct{}, maxTransfers)}
	n.bulk.Prefix = opt.Layout.Bulk
	n.ballast, n.opt.FS = diskfs.OpenBallast(n.opt.FS, n.opt.Dir, n.opt.Logger)
	n.opt.FS = diskfs.GradualDeleteFS{FS: n.opt.FS}
	opt = n.opt
	var err error
	if err := n.makeDirs(); err != nil {
		return nil, fmt.Errorf("make data directory: %w", err)
	}
	_ = opt.FS.Remove(opt.FS.PathJoin(opt.Dir, "log", "spare")) // left by earlier releases
	n.log, err = pebble.Open(opt.FS.PathJoin(opt.Dir, "log"), n.logOptions())
	switch {
	case errors.Is(err, syscall.EAGAIN): // returned for the lock file
		return nil, errors.New("another process uses this directory: stop it first, or choose another directory")
	case err != nil:
		return nil, fmt.Errorf("open log: %w", asDamage(err))
	}
	if err := n.openState(); err != nil {
		return nil, errors.Join(fmt.Errorf("open state: %w", asDamage(err)), n.log.Close())
	}
	if n.identity, err = loadIdentity(n.log, n.state, cmp.Or(opt.NodeID, opt.NewID)); err != nil {
		return nil, errors.Join(err, n.state.Close(), n.log.Close())
	}
	if format := int(n.identity.format); format > opt.Format {
		err = fmt.Errorf("a newer version has written data of format %d, and this one knows format %d: "+
			"start the newer version, or restore a backup from before the upgrade", format, opt.Format)
		return nil, errors.Join(err, n.state.Close(), n.log.Close())
	}
	n.opt.NodeID = nodeOf(raft.ServerID(n.identity.server)) // the name in the groups' configurations counts
	opt = n.opt
	n.witness, err = openWitness(n)
	if err != nil {
		return nil, errors.Join(err, n.state.Close(), n.log.Close())
	}
	n.progress, err = openProgress(opt.FS, opt.Dir, n.identity.diskID)
	if err != nil {
		return nil, errors.Join(err, n.state.Close(), n.log.Close())
	}
	used, err := hasGroups(n.log)
	if err := errors.Join(err, n.finishRemovals(), n.beginRun(), n.recallDamagedTable(), n.budgetFilters()); err != nil {
		return nil, errors.Join(err, n.progress.close(), n.state.Close(), n.log.Close())
	}
	n.isNew = !used
	n.ballast.Ensure()
	n.flusher = startFlusher(n)
	n.secureDeleter.node = n
	n.secureDeleter.ctx, n.secureDeleter.cancel = context.WithCancel(context.Background())
	n.ctx, n.cancel = context.WithCancel(context.Background())
	n.mesh = mux.New(mux.Options{
		Self: mux.Peer{
			Cluster: n.identity.cluster, Node: opt.NodeID, Server: n.identity.server, Run: n.run, Address: opt.Advertise,
			Format: opt.Format,
		},
		Listener: opt.Listener, Dial: opt.Dial, TLS: opt.TLS, Logger: opt.Logger, Idle: opt.HeartbeatTimeout,
		OnStranger: opt.OnStranger, Witness: n.witness, MinFormat: opt.MinPeerFormat,
	})
	close(n.witness.started)
	n.mesh.Handle(kindRaft, n.serveRaft)
	n.mesh.Handle(kindCall, n.serveCall)
	n.mesh.Handle(kindCompressedCall, n.serveCompressedCall)
	n.mesh.Handle(kindMark, n.serveMark)
	n.mesh.Handle(kindStanding, n.serveStandings)
	n.mesh.HandleStream(n.serveStream)
	n.disk.start(n)
	n.watching.Go(n.watchDisks)
	return n, nil
}

// openState opens the state database with its cache.
func (n *Node) openState() (err error) {
	n.cache = newCache(n.opt.CacheBytes)
	defer n.cache.blocks.Unref() // the database has a reference of its own

	options := n.stateOptions()
	options.Cache = n.cache.blocks

	// Open would wait for a compaction that is due, which takes seconds on a full node.
	compactions := options.Experimental.CompactionScheduler.(scheduler)
	compactions.held.Store(true)
	n.state, err = pebble.Open(n.opt.FS.PathJoin(n.opt.Dir, "state"), options)
	if err != nil {
		return err
	}

	compactions.held.Store(false)
	compactions.grantWaiting()
	return nil
}

// makeDirs creates the directories so that they survive a power cut: a new entry is on disk once its parent directory
// is synced.
func (n *Node) makeDirs() error {
	fs := n.opt.FS
	dirs := []string{n.opt.Dir} // up to the first one that exists
	for exists := false; !exists; {
		dir := dirs[len(dirs)-1]
		parent := fs.PathDir(dir)
		_, err := fs.Stat(parent)
		exists = err == nil || parent == dir
		dirs = append(dirs, parent)
	}
	if err := fs.MkdirAll(n.receivedDir(), 0o700); err != nil {
		return err
	}
	for _, dir := range dirs {
		if err := n.syncDir(dir); err != nil {
			return err
		}
	}
	return nil
}

func (n *Node) syncDir(path string) error {
	d, err := n.opt.FS.OpenDir(path)
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}

func setDefaults(opt *Options) {
	if opt.FS == nil {
		opt.FS = vfs.Default
	}
	if opt.Logger == nil {
		opt.Logger = slog.New(slog.DiscardHandler)
	}
	if opt.Fatal == nil {
		opt.Fatal = func(err error) {
			opt.Logger.Error("stopping: fatal storage error", "error", err)
			os.Exit(1)
		}
	}
	opt.FlushBytes = cmp.Or(opt.FlushBytes, defaultFlushBytes)
	opt.FlushInterval = cmp.Or(opt.FlushInterval, time.Minute)
	opt.MaxPendingBytes = cmp.Or(opt.MaxPendingBytes, 64<<20)
	opt.MaxOpenTables = cmp.Or(opt.MaxOpenTables, 500)
	opt.CacheBytes = cmp.Or(opt.CacheBytes, 120<<20)
	opt.SnapshotRate = cmp.Or(opt.SnapshotRate, 16<<20)
	opt.HeartbeatTimeout = cmp.Or(opt.HeartbeatTimeout, time.Second)
	if opt.Dial == nil {
		opt.Dial = func(ctx context.Context, address string) (net.Conn, error) {
			return (&net.Dialer{}).DialContext(ctx, "tcp", address)
		}
	}
}

// Close stops the groups, flushes the state and closes the databases. Without the flush, the next start would have to
// replay the log.
func (n *Node) Close() error {
	n.mu.Lock()
	if n.closed {
		n.mu.Unlock()
		return nil
	}
	n.closed = true
	groups := n.groups
	n.mu.Unlock()
	n.cancel()
	n.disk.wait()
	n.watching.Wait()
	n.secureDeleter.stop()
	n.flusher.stop()
	for _, g := range groups {
		g.shutdown()
	}
	err := n.mesh.Close()
	n.serving.Wait()
	return errors.Join(err, n.progress.close(), n.state.Flush(), n.state.Close(), n.log.Close())
}

// DiskID returns the random id that the data directory got when it was created.
func (n *Node) DiskID() string { return n.identity.diskID }

// IsNew reports whether the data directory contained no groups when the node was opened, and so no committed data.
func (n *Node) IsNew() bool { return n.isNew }

// DiskUsage returns the size of both databases in bytes.
func (n *Node) DiskUsage() int64 {
	return int64(n.log.Metrics().DiskSpaceUsage() + n.state.Metrics().DiskSpaceUsage())
}

// DiskSpace returns the free and the total bytes of the disk that holds the data directory.
func (n *Node) DiskSpace() (free, total uint64, err error) {
	u, err := n.opt.FS.GetDiskUsage(n.opt.Dir)
	if err != nil {
		return 0, 0, fmt.Errorf("measure disk: %w", err)
	}
	return u.AvailBytes, u.TotalBytes, nil
}

// Metrics contains a node's figures for operators.
type Metrics struct {
	LogBytes, StateBytes uint64 // on disk
	CompactionDebt       uint64 // bytes that compaction still has to move
	Flushes              int64
	SnapshotsSent        int64 // to other nodes, since the start
	Groups               []GroupMetrics
}

// GroupMetrics contains the figures of one group.
type GroupMetrics struct {
	ID            GroupID
	Leader        bool
	Term, Applied uint64
	PendingBytes  int64
	// Lag is how many log entries each other member is behind. Only the leader knows it.
	Lag map[string]uint64
}

// Metrics returns the current figures.
func (n *Node) Metrics() Metrics {
	l, s := n.log.Metrics(), n.state.Metrics()
	m := Metrics{LogBytes: l.DiskSpaceUsage(), StateBytes: s.DiskSpaceUsage(),
		CompactionDebt: s.Compact.EstimatedDebt, Flushes: n.flusher.rounds.Load(), SnapshotsSent: n.snapshotsSent.Load()}
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, g := range n.groups {
		m.Groups = append(m.Groups, GroupMetrics{ID: g.id, Leader: g.IsLeader(), Term: g.Term(), Applied: g.AppliedIndex(), PendingBytes: g.pending.Load(), Lag: g.followerLag()})
	}
	return m
}
