// Package bootstrap founds a cluster and lets nodes join it. Before there is a cluster, nodes find each other here and
// agree on its founders; afterwards a new node asks a member to add it.
package bootstrap

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/relay"
)

// Record is the founding record of a cluster. Every founder stores it and never replaces it. A node that joined
// later stores the members at that time.
type Record struct {
	Format     int      `json:"format"` // 1: written by the founders; 2: of a node that joined later
	Cluster    string   `json:"cluster"`
	Partitions int      `json:"partitions"`
	Members    []Member `json:"members"`      // sorted by node
	At         int64    `json:"at,omitempty"` // unix seconds
	// Origin is the cluster that this one was recovered from, if its other nodes may join with their data.
	Origin cluster.Origin `json:"origin,omitzero"`
}

// Member is a node with the id of its disk.
type Member struct {
	Node         relay.Node `json:"node"`
	RaftServerID string     `json:"server"` // see cluster.Node.ServerID
}

// InitialVoters returns the servers that every group starts with. It is empty for a node that joined later.
func (r *Record) InitialVoters() (servers []string) {
	if r.Format == 2 {
		return nil
	}
	for _, m := range r.Members {
		servers = append(servers, m.RaftServerID)
	}
	return servers
}

// Addresses returns the recorded addresses by node.
func (r *Record) Addresses() map[string]string {
	by := map[string]string{}
	for _, m := range r.Members {
		by[m.Node.ID] = m.Node.Address
	}
	return by
}

func (r *Record) includes(m Member) bool {
	return slices.ContainsFunc(r.Members, func(o Member) bool { return o.RaftServerID == m.RaftServerID && o.Node.ID == m.Node.ID })
}

// HasServer reports whether a member has the disk with this id.
func (r *Record) HasServer(server string) bool {
	return slices.ContainsFunc(r.Members, func(m Member) bool { return m.RaftServerID == server })
}

// Options configure a Bootstrapper.
type Options struct {
	Node *cluster.Node
	Self relay.Node
	// Expect is the number of founders, and Partitions the initial number of partitions.
	Expect, Partitions int
	// JoinOnly means that the node has been a member, and must not found another cluster.
	JoinOnly bool
	// Authenticated means that connections prove the identity of the caller (TLS). Without it, any user of this machine
	// can claim to be a founder.
	Authenticated bool
	// Token is the join token. A node must prove that it has it to found a cluster with this node, to join, or to get
	// the secret key. If it is empty, no proof is required.
	Token []byte
	// Resolve returns the addresses of the other nodes, possibly including this node's own.
	Resolve func(ctx context.Context) []string
	// Unanswered returns the addresses that must still answer before this node founds a cluster, given those that have.
	// If it is nil, Expect empty nodes are enough.
	Unanswered func(ctx context.Context, answered []string) []string
	// Save writes the cluster record and the content of secret.key to disk and syncs them.
	Save func(f *Record, secret []byte) error
	// Dir is this node's data directory. Without TLS, joining nodes get its path: all nodes are on one machine,
	// and a node may join if it can read the secret key there.
	Dir string
	// Secret reads secret.key from this node's own data directory or, if there is none, from a member's. Without TLS, a
	// joining node proves with its first key that it may join.
	Secret func(member string) ([]byte, error)
	Logger *slog.Logger
}

// Bootstrapper forms or joins a cluster. It tells other nodes about this one, and passes the cluster record and the
// secret key to the nodes in the record.
type Bootstrapper struct {
	opt Options

	// peerErrors is why other nodes could not be reached, by address. Only Bootstrap and then Rejoin use it.
	peerErrors map[string]string
	// awaited has the addresses and nodes that keep this node from founding a cluster. Only Bootstrap uses it.
	awaited []string

	token  atomic.Value // string: the join token, or ""
	mu     sync.Mutex
	record *Record
	secret []byte   // the content of secret.key, which may have several keys
	joiner Joiner   // nil: the cluster does not run yet
	seen   []string // nodes that would found a cluster now
}

// Joiner adds nodes to a running cluster. reconcile.Cluster implements it.
type Joiner interface {
	AddNode(ctx context.Context, m Member) error
	Members() []Member
}

// hello is what nodes tell each other before they are a cluster.
type hello struct {
	Member
	Token  []byte   `json:"token,omitempty"` // proves that the node has the join token, which is never sent
	Dir    string   `json:"dir,omitempty"`
	Seen   []string `json:"seen"`
	Record *Record  `json:"founding,omitempty"`
	Secret []byte   `json:"secret,omitempty"` // sent to members only
}

// Methods of the calls between nodes, beside those of relay/internal/replica/peer.
const (
	MethodHello uint8 = 11 // hello -> hello
	MethodJoin  uint8 = 13 // joinRequest -> joinResponse
)

const (
	// logWaitingEvery is how often a waiting node logs what it waits for.
	logWaitingEvery = 10 * time.Second
	// helloInterval is how often a node contacts the others.
	helloInterval = 200 * time.Millisecond
	// secretWindow is how long after the founding the founders can get the secret key if connections are not
	// authenticated. The nodes compare it with their own clocks, which are the same: without TLS all nodes are on one
	// machine.
	secretWindow = 10 * time.Minute
)

// New returns a Bootstrapper that already answers other nodes.
func New(opt Options) *Bootstrapper {
	b := &Bootstrapper{opt: opt, seen: []string{opt.Self.ID}, peerErrors: map[string]string{}}
	b.token.Store(string(opt.Token))
	opt.Node.Handle(MethodHello, func(_ context.Context, from string, request []byte) ([]byte, error) {
		caller, err := decode[hello](request)
		if err != nil {
			return nil, err
		}
		if caller.Node.ID != from {
			return nil, fmt.Errorf("node %s says that it is %s", from, caller.Node.ID)
		}
		h := b.handleHello(caller)
		if h.Record == nil && !b.checkToken(caller.Member, caller.Token) {
			// If there is a cluster record, the join request is rejected instead.
			return nil, errors.New(tokenMismatch)
		}
		return json.Marshal(h)
	})
	opt.Node.Handle(MethodJoin, func(ctx context.Context, from string, request []byte) ([]byte, error) {
		caller, err := decode[joinRequest](request)
		if err != nil {
			return nil, err
		}
		if caller.Node.ID != from {
			return nil, fmt.Errorf("node %s says that it is %s", from, caller.Node.ID)
		}
		response, err := b.admit(ctx, caller)
		if err != nil {
			return nil, err
		}
		return json.Marshal(response)
	})
	return b
}

// SetToken replaces the join token, and reports whether it differs from the previous one. From then on, only nodes with
// the new token can join.
func (b *Bootstrapper) SetToken(token string) (changed bool) { return b.token.Swap(token) != token }

func (b *Bootstrapper) ownToken() []byte { return []byte(b.token.Load().(string)) }

// SetRecord sets the cluster record that this node has stored.
func (b *Bootstrapper) SetRecord(f *Record, secret []byte) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.record, b.secret = f, secret
}

// ReplaceSecret writes the new content of secret.key with save. Nodes that join from then on get it.
func (b *Bootstrapper) ReplaceSecret(secret []byte, save func([]byte) error) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if err := save(secret); err != nil {
		return err
	}
	b.secret = secret
	return nil
}

func (b *Bootstrapper) ownHello() hello {
	b.mu.Lock()
	defer b.mu.Unlock()
	h := hello{Member: Member{b.opt.Self, b.opt.Node.ServerID()}, Seen: b.seen, Record: b.record}
	if token := b.ownToken(); len(token) > 0 {
		h.Token = joinProof(token, h.Node.ID, h.RaftServerID)
	}
	if !b.opt.Authenticated {
		h.Dir = b.opt.Dir
	}
	return h
}

func (b *Bootstrapper) handleHello(caller *hello) hello {
	h := b.ownHello()
	b.mu.Lock()
	defer b.mu.Unlock()
	if f := b.record; f != nil && b.isMember(caller.Member) && b.checkToken(caller.Member, caller.Token) {
		if b.opt.Authenticated || time.Now().Before(time.Unix(f.At, 0).Add(secretWindow)) {
			h.Secret = b.secret
		}
	}
	return h
}

// Bootstrap contacts the other nodes until there is a cluster record that includes this node, and saves it.
func (b *Bootstrapper) Bootstrap(ctx context.Context) (*Record, error) {
	tick := time.NewTicker(helloInterval)
	defer tick.Stop()

	var logged string
	var loggedAt time.Time
	for {
		f, secret, err := b.tryBootstrap(ctx)
		if err != nil {
			return nil, err
		}
		if f != nil {
			if err := b.opt.Save(f, secret); err != nil {
				return nil, fmt.Errorf("save the cluster record: %w", err)
			}
			b.SetRecord(f, secret)
			return f, nil
		}
		if state := fmt.Sprint(b.ownHello().Seen, b.awaited); state != logged || time.Since(loggedAt) > logWaitingEvery {
			logged = state
			loggedAt = time.Now()
			b.logWaiting()
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// logWaiting says whom the node waits for, and what the operator can do.
func (b *Bootstrapper) logWaiting() {
	fields := []any{"seen", strings.Join(b.ownHello().Seen, ","), "expected", b.opt.Expect}
	if len(b.awaited) > 0 {
		fields = append(fields, "waiting_for", strings.Join(b.awaited, ","))
	}
	if !b.opt.JoinOnly {
		fields = append(fields, "advice", "start all nodes with the same --join, which names them all. "+
			"A node that doesn't answer may have the data of a cluster. To found a new cluster without it, "+
			"set --bootstrap-expect on the others")
	}
	b.opt.Logger.Info("waiting for the other nodes", append(fields, cluster.PeerErrors(b.peerErrors))...)
}

// tryBootstrap contacts every peer once. It returns the cluster record if there is one: a peer's, or a new one if all
// peers agree on the founders and this node's name sorts first among them. Otherwise it returns nil.
func (b *Bootstrapper) tryBootstrap(ctx context.Context) (*Record, []byte, error) {
	own := b.ownHello()
	seen := map[string]hello{own.Node.ID: own}
	responses, answered, taken := b.contactPeers(ctx, own)
	if taken {
		return nil, nil, fmt.Errorf("two nodes are called %s: start one on an empty data directory, with a --node-id of its own", own.Node.ID)
	}
	if err := b.checkSingleCluster(responses); err != nil {
		return nil, nil, err
	}
	for address, h := range responses {
		switch invited := b.checkToken(h.Member, h.Token); {
		case !invited && h.Record != nil:
			return nil, nil, fmt.Errorf("this node cannot join the cluster of node %s: %s", h.Node.ID, tokenMismatch)
		case !invited:
			b.peerErrors[address] = tokenMismatch
		case h.Record != nil && h.Record.HasServer(own.RaftServerID) && len(h.Secret) > 0:
			return h.Record, h.Secret, nil
		case h.Record != nil && h.Record.HasServer(own.RaftServerID):
			return nil, nil, fmt.Errorf("node %s no longer sends the secret key: "+
				"stop that node, and copy its cluster.json and secret.key into this node's data directory", h.Node.ID)
		case h.Record != nil:
			return b.join(ctx, address, &h)
		default:
			seen[h.Node.ID] = h
			answered = append(answered, address)
		}
	}
	if b.opt.JoinOnly {
		return nil, nil, nil
	}

	names := b.chooseFounders(ctx, seen, answered)
	if names == nil || names[0] != own.Node.ID {
		return nil, nil, nil
	}

	f := &Record{Format: 1, Partitions: b.opt.Partitions, At: time.Now().Unix()}
	for _, name := range names {
		f.Members = append(f.Members, seen[name].Member)
	}
	secret := make([]byte, 32)
	rand.Read(secret) // never fails: see crypto/rand
	f.Cluster = NewClusterID()
	return f, secret, nil
}

// chooseFounders tells the other nodes which of the empty nodes would found a cluster. It returns their names once all
// agree, and otherwise nil. answered has the addresses of the empty nodes.
func (b *Bootstrapper) chooseFounders(ctx context.Context, empty map[string]hello, answered []string) []string {
	b.awaited = nil
	if b.opt.Unanswered != nil {
		b.awaited = b.opt.Unanswered(ctx, answered)
	}

	all := slices.Sorted(maps.Keys(empty))
	names := all[:min(len(all), b.opt.Expect)] // the other nodes join later
	if len(b.awaited) > 0 {
		names = []string{b.opt.Self.ID} // this also stops a node whose --join is shorter
	}
	b.mu.Lock()
	b.seen = names
	b.mu.Unlock()
	if len(names) < b.opt.Expect {
		return nil
	}

	for _, name := range all {
		if name != b.opt.Self.ID && !slices.Equal(empty[name].Seen, names) {
			b.awaited = append(b.awaited, name) // it waits too, or is about to found another cluster
		}
	}
	if len(b.awaited) > 0 {
		return nil
	}
	return names
}

// checkSingleCluster returns an error if the peers belong to different clusters, because it would be chance which one
// this node joins.
func (b *Bootstrapper) checkSingleCluster(responses map[string]hello) error {
	first := hello{}
	for _, address := range slices.Sorted(maps.Keys(responses)) {
		switch h := responses[address]; {
		case h.Record == nil || !b.checkToken(h.Member, h.Token):
		case first.Record == nil:
			first = h
		case h.Record.Cluster != first.Record.Cluster:
			return fmt.Errorf("--join leads to two clusters, that of node %s and that of node %s: name nodes of one", first.Node.ID, h.Node.ID)
		}
	}
	return nil
}

// Single returns the record of a cluster of one node. Only the cluster id is stored until another node joins.
func Single(node *cluster.Node, self relay.Node) (*Record, error) {
	id := node.ClusterID()
	if id == "" {
		id = NewClusterID()
	}
	return &Record{
		Format:     1,
		Cluster:    id,
		Partitions: 1,
		Members:    []Member{{self, node.ServerID()}},
		At:         time.Now().Unix(),
	}, node.SetCluster(id)
}

func NewClusterID() string {
	var id [16]byte
	rand.Read(id[:]) // never fails
	return hex.EncodeToString(id[:])
}

// contactPeers sends a hello to every address. self has the addresses of this node. taken reports whether another node
// has this one's name.
func (b *Bootstrapper) contactPeers(
	ctx context.Context, own hello,
) (responses map[string]hello, self []string, taken bool) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	request, err := json.Marshal(own)
	if err != nil {
		panic(err) // cannot happen with our own types
	}
	var mu sync.Mutex
	responses, b.peerErrors = map[string]hello{}, map[string]string{}
	var wg sync.WaitGroup
	for _, address := range b.opt.Resolve(ctx) {
		wg.Go(func() {
			_, response, err := b.opt.Node.CallAt(ctx, address, MethodHello, request)
			var h *hello
			if err == nil {
				h, err = decode[hello](response)
			}
			mu.Lock()
			defer mu.Unlock()
			switch {
			case err == nil:
				responses[address] = *h
			case errors.Is(err, cluster.ErrNameTaken):
				taken = true
			case errors.Is(err, cluster.ErrDialedSelf), address == own.Node.Address:
				self = append(self, address)
			default:
				b.peerErrors[address] = err.Error()
			}
		})
	}
	wg.Wait()
	return responses, self, taken
}
