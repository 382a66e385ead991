package bootstrap

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/cluster/clustertest"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// Six nodes start in any order, some with wrong peer addresses. Three of them found one cluster with one secret key,
// and the others join.
func TestNodesFoundOneCluster(t *testing.T) {
	for seed := range uint64(6) {
		synctest.Test(t, func(t *testing.T) {
			net, rng := clustertest.NewNetwork(seed), rand.New(rand.NewPCG(seed, 3))
			var mu sync.Mutex
			kept := map[string]*Record{}
			keys := map[string]string{}
			var nodes []*cluster.Node
			var wg sync.WaitGroup
			names := []string{"n1", "n2", "n3", "n4", "n5", "n6"}
			for _, name := range names {
				node := openBootstrapNode(t, net, name)
				nodes = append(nodes, node)
				later := time.Duration(rng.IntN(1+int(seed%2)*5000)) * time.Millisecond // or all at once
				wg.Go(func() {
					time.Sleep(later)
					b := New(Options{Node: node, Self: relay.Node{ID: name, Address: name}, Expect: 3, Partitions: 4, Authenticated: true, Logger: slog.New(slog.DiscardHandler),
						Resolve: func(context.Context) []string {
							if seed == 0 && name > "n3" {
								return names[3:] // an outdated DNS answer that would be enough for a second cluster
							}
							return append([]string{"nowhere"}, names...)
						},
						Save: func(f *Record, secret []byte) error {
							mu.Lock()
							defer mu.Unlock()
							kept[name], keys[name] = f, string(secret)
							return nil
						}})
					if _, err := b.Bootstrap(t.Context()); err != nil {
						t.Errorf("seed %d: %s: %v", seed, name, err)
					}
					b.ServeJoins(&fakeJoiner{})
				})
			}
			wg.Wait()
			var founding *Record
			for _, name := range names {
				f := kept[name]
				if f != nil && f.Format == 1 {
					founding = f
				}
				if f == nil || f.Cluster != kept["n1"].Cluster || f.Format == 1 && len(f.InitialVoters()) != 3 || keys[name] != keys["n1"] || len(keys[name]) != 32 {
					t.Errorf("seed %d: %s has the record %+v", seed, name, f)
				}
			}
			// Other users of the machine could ask for the key, too, so it is only available for a while.
			door := New(Options{Node: nodes[0], Self: relay.Node{ID: "n1"}})
			door.SetRecord(founding, []byte(keys["n1"]))
			if h := door.handleHello(&hello{Member: founding.Members[1]}); len(h.Secret) == 0 {
				t.Error("a founder that restarts right after the founding does not get the key")
			}
			time.Sleep(secretWindow)
			if h := door.handleHello(&hello{Member: founding.Members[1]}); len(h.Secret) > 0 {
				t.Error("the key is still available after secretWindow")
			}
		})
	}
}

// Three empty nodes run, and only the last one lists a fourth, which starts a minute later.
func TestEmptyNodesWaitForEveryListedNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		net := clustertest.NewNetwork(1)
		var saved atomic.Int32
		var wg sync.WaitGroup
		start := func(name string, log slog.Handler, listed ...string) {
			b := New(Options{
				Node: openBootstrapNode(t, net, name), Self: relay.Node{ID: name, Address: name},
				Expect: 3, Partitions: 3, Authenticated: true, Logger: slog.New(log),
				Resolve: func(context.Context) []string { return listed },
				Unanswered: func(_ context.Context, answered []string) []string {
					return slices.DeleteFunc(slices.Clone(listed), func(a string) bool {
						return slices.Contains(answered, a)
					})
				},
				Save: func(*Record, []byte) error {
					saved.Add(1)
					return nil
				},
			})
			wg.Go(func() {
				if _, err := b.Bootstrap(t.Context()); err != nil {
					t.Errorf("%s: %v", name, err)
				}
				b.ServeJoins(&fakeJoiner{})
			})
		}

		var first, last bytes.Buffer
		start("n1", slog.NewTextHandler(&first, nil), "n1", "n2", "n3")
		start("n2", slog.DiscardHandler, "n1", "n2", "n3")
		start("n3", slog.NewTextHandler(&last, nil), "n1", "n2", "n3", "n4")
		time.Sleep(time.Minute)
		if saved.Load() > 0 {
			t.Error("a cluster was founded before n4 answered")
		}

		start("n4", slog.DiscardHandler, "n1", "n2", "n3", "n4")
		wg.Wait()
		if !strings.Contains(first.String(), "waiting_for=n3") || !strings.Contains(last.String(), "waiting_for=n4") {
			t.Errorf("the logs don't say whom the nodes wait for:\n%s\n%s", &first, &last)
		}
	})
}

// fakeJoiner adds every node except one whose name is taken.
type fakeJoiner struct {
	taken string
	mu    sync.Mutex // nodes join at the same time
	added []Member
}

func (f *fakeJoiner) AddNode(_ context.Context, m Member) error {
	if m.Node.ID == f.taken {
		return &relay.Error{Code: relay.CodeConflict, Message: "another node with the name " + f.taken + " is running"}
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.added = append(f.added, m)
	return nil
}

func (f *fakeJoiner) Members() []Member {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clone(f.added)
}

// A node joins a cluster with its certificate or, without one, with the cluster's secret key. It starts no groups of
// its own.
func TestJoinRequiresACertificateOrTheKey(t *testing.T) {
	key, other := []byte("0123456789abcdef0123456789abcdef"), []byte("another 9abcdef0123456789abcdef!")
	for _, c := range []struct {
		what   string
		known  bool
		given  []byte
		newer  []byte // the member has this key too, because its key was rotated
		alone  bool
		tokens [2]string // of the member and of the joining node
		refuse string
	}{
		{what: "by its certificate", known: true},
		{what: "with the key", given: key},
		{what: "with the key from before a rotation", given: key, newer: other},
		{what: "with both keys", given: slices.Concat(other, key), newer: other},
		{what: "by its certificate, after a rotation", known: true, newer: other},
		{what: "without the key", refuse: "must read its key (not there)"},
		{what: "with another key", given: other, refuse: "belongs to another cluster"},
		{what: "at a single node", known: true, alone: true},
		{what: "with the join token", known: true, tokens: [2]string{"token", "token"}},
		{what: "with another join token", known: true, tokens: [2]string{"token", "other"}, refuse: "the join tokens differ"},
		{what: "without the join token", known: true, tokens: [2]string{"token", ""}, refuse: "node n1 refuses to add this node: the join tokens differ"},
		{what: "with the key, without the join token", given: key, tokens: [2]string{"token", ""}, refuse: "the join tokens differ"},
		{what: "at a member without the join token", known: true, tokens: [2]string{"", "token"}, refuse: "cannot join the cluster of node n1"},
	} {
		synctest.Test(t, func(t *testing.T) {
			net, members, secret := clustertest.NewNetwork(1), &fakeJoiner{taken: "n1"}, slices.Concat(c.newer, key)
			kept, keys := map[string]*Record{}, map[string][]byte{}
			open := func(name, token string) (*Bootstrapper, relay.Node, *cluster.Node) {
				node := openBootstrapNode(t, net, name)
				self := relay.Node{ID: name, Address: name}
				return New(Options{Node: node, Self: self, Authenticated: c.known, Token: []byte(token), Expect: 3, Dir: "/data/" + name, Logger: slog.New(slog.DiscardHandler),
					Secret: func(member string) ([]byte, error) {
						if c.given == nil || member != "/data/n1" {
							return nil, errors.New("not there")
						}
						return c.given, nil
					},
					Resolve: func(context.Context) []string { return []string{"n1"} },
					Save:    func(f *Record, secret []byte) error { kept[name], keys[name] = f, secret; return nil }}), self, node
			}
			door, self, node := open("n1", c.tokens[0])
			began := &Record{Format: 1, Cluster: "c", Partitions: 4, Members: []Member{{self, node.ServerID()}, {relay.Node{ID: "n2"}, "n2/2"}}}
			if c.alone {
				var err error
				if began, err = Single(node, self); err != nil {
					t.Fatal(err)
				}
			}
			door.SetRecord(began, secret)
			go func() { // the service opens after the Bootstrapper
				time.Sleep(time.Second)
				door.ServeJoins(members)
			}()
			comes, _, _ := open("n4", c.tokens[1])
			f, err := comes.Bootstrap(t.Context())
			time.Sleep(2 * time.Second)
			if c.refuse != "" {
				if err == nil || !strings.Contains(err.Error(), c.refuse) || len(members.added) > 0 {
					t.Errorf("%s: %v, added %+v", c.what, err, members.added)
				}
				return
			}
			if err != nil || f != kept["n4"] || f.Cluster != began.Cluster || f.Partitions != began.Partitions || f.InitialVoters() != nil || !bytes.Equal(keys["n4"], secret) || len(members.added) != 1 || members.added[0].Node.ID != "n4" {
				t.Errorf("%s: %+v, %v, added %+v", c.what, f, err, members.added)
			}
			// The member now depends on the others, and must know that after a restart.
			if c.alone != (kept["n1"] == began) || c.alone && !bytes.Equal(keys["n1"], secret) {
				t.Errorf("%s: the member saved %+v", c.what, kept["n1"])
			}
		})
	}
}

// Nodes with a join token found a cluster without the nodes that have another or none, and tell them nothing.
func TestNodesWithDifferentTokensStayApart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		net, tokens := clustertest.NewNetwork(1), map[string]string{"n1": "", "n2": "another", "n3": "token", "n4": "token"}
		doors, found := map[string]*Bootstrapper{}, map[string]*Record{}
		var mu sync.Mutex
		var wg sync.WaitGroup
		for name, token := range tokens {
			node := openBootstrapNode(t, net, name)
			b := New(Options{Node: node, Self: relay.Node{ID: name, Address: name}, Expect: 2, Partitions: 3, Authenticated: true, Token: []byte(token), Logger: slog.New(slog.DiscardHandler),
				Resolve: func(context.Context) []string { return []string{"n1", "n2", "n3", "n4"} }, Save: func(*Record, []byte) error { return nil }})
			doors[name] = b
			wg.Go(func() {
				f, err := b.Bootstrap(t.Context())
				b.ServeJoins(&fakeJoiner{})
				if (err != nil) != (token != "token") || err != nil && !strings.Contains(err.Error(), "the join tokens differ") {
					t.Errorf("%s: %v", name, err)
				}
				mu.Lock()
				defer mu.Unlock()
				found[name] = f
			})
		}
		wg.Wait()
		f := found["n3"]
		if f == nil || len(f.Members) != 2 || !f.HasServer(doors["n3"].ownHello().RaftServerID) || !f.HasServer(doors["n4"].ownHello().RaftServerID) {
			t.Fatalf("founded: %+v", f)
		}
		caller := doors["n4"].ownHello()
		if h := doors["n3"].handleHello(&caller); len(h.Secret) == 0 {
			t.Error("a founder does not get the secret key")
		}
		if h := doors["n3"].handleHello(&hello{Member: caller.Member}); len(h.Secret) > 0 {
			t.Error("a node with a founder's name gets the secret key without the join token")
		}
	})
}

// A waiting node logs which peers it cannot reach, and why.
func TestWaitingNodeLogsUnreachablePeers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		node := openBootstrapNode(t, clustertest.NewNetwork(1), "n1")
		var log bytes.Buffer
		b := New(Options{Node: node, Self: relay.Node{ID: "n1", Address: "n1"}, Expect: 3, Logger: slog.New(slog.NewTextHandler(&log, nil)),
			Resolve: func(context.Context) []string { return []string{"n1", "nowhere"} }})
		ctx, cancel := context.WithTimeout(t.Context(), 25*time.Second)
		defer cancel()
		if _, err := b.Bootstrap(ctx); !errors.Is(err, context.DeadlineExceeded) {
			t.Error(err)
		}
		if logged := strings.Count(log.String(), `error="nowhere: dial nowhere: connection refused"`); logged != 3 {
			t.Errorf("logged %d times in 25 s:\n%s", logged, &log)
		}
	})
}

func openBootstrapNode(t *testing.T, net *clustertest.Network, name string) *cluster.Node {
	t.Helper()
	node, err := cluster.Open(cluster.Options{Dir: "data", FS: vfs.NewMem(), NodeID: name, Merge: partitionstate.MergeCounters, Listener: net.Host(name).Listen(name), Advertise: name, Dial: net.Host(name).Dial})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := node.Close(); err != nil {
			t.Error(err)
		}
	})
	return node
}

// A node whose peers belong to two clusters joins neither.
func TestNodeJoinsNeitherOfTwoClusters(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		net := clustertest.NewNetwork(1)
		doors := map[string]*Bootstrapper{}
		for _, name := range []string{"n1", "n2", "n3"} {
			node := openBootstrapNode(t, net, name)
			doors[name] = New(Options{Node: node, Self: relay.Node{ID: name, Address: name}, Expect: 3, Authenticated: true, Logger: slog.New(slog.DiscardHandler),
				Resolve: func(context.Context) []string { return []string{"n1", "n2", "n3"} }, Save: func(*Record, []byte) error { return nil }})
			if name != "n3" {
				doors[name].SetRecord(&Record{Format: 1, Cluster: "of " + name, Partitions: 1, Members: []Member{{relay.Node{ID: name}, node.ServerID()}}}, make([]byte, 32))
				doors[name].ServeJoins(&fakeJoiner{})
			}
		}
		if f, err := doors["n3"].Bootstrap(t.Context()); err == nil || !strings.Contains(err.Error(), "two clusters, that of node n1 and that of node n2") {
			t.Errorf("%+v, %v", f, err)
		}
	})
}
