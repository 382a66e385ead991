package reconcile_test

import (
	"context"
	"fmt"
	"net"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
)

// slowListener delays everything that its connections receive.
type slowListener struct{ net.Listener }

func (s slowListener) Accept() (net.Conn, error) {
	c, err := s.Listener.Accept()
	if err != nil {
		return nil, err
	}
	way := &slowConn{Conn: c, sent: make(chan delayedRead, 1<<16)}
	go way.receive()
	return way, nil
}

type slowConn struct {
	net.Conn
	sent chan delayedRead
	rest []byte
}

// delayedRead is data that has not arrived yet.
type delayedRead struct {
	bytes []byte
	err   error
	due   time.Time
}

func (s *slowConn) receive() {
	for {
		b := make([]byte, 64<<10)
		n, err := s.Conn.Read(b)
		s.sent <- delayedRead{b[:n], err, time.Now().Add(20 * time.Millisecond)}
		if err != nil {
			close(s.sent)
			return
		}
	}
}

func (s *slowConn) Read(b []byte) (int, error) {
	if len(s.rest) == 0 {
		p, ok := <-s.sent
		if !ok {
			return 0, net.ErrClosed
		}
		if time.Sleep(time.Until(p.due)); p.err != nil {
			return 0, p.err
		}
		s.rest = p.bytes
	}
	n := copy(b, s.rest)
	s.rest = s.rest[n:]
	return n, nil
}

// A node with a slow connection gets its replicas while events are published all the time, although it never has the
// newest entry.
func TestNodeWithASlowConnectionCatchesUp(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		through := r.Nodes["n1"].Service.Publisher
		ctx, stop := context.WithCancel(r.Context())
		var publishing sync.WaitGroup
		defer publishing.Wait()
		defer stop()
		publishing.Go(func() {
			for n := 0; ctx.Err() == nil; n++ {
				batch := make([]partitionstate.NewEvent, 4) // one for each partition
				for i := 0; slices.ContainsFunc(batch, func(e partitionstate.NewEvent) bool { return e.Event == nil }); i++ {
					e := replicatest.Event(fmt.Sprintf("evt_%d_%d", n, i))
					batch[relay.Partition(1, "", e.Event.ID, 4)] = e
				}
				publishing.Go(func() { _, _ = through.Accept(context.Background(), batch) })
				time.Sleep(5 * time.Millisecond)
			}
		})
		n := &replicatest.Node{FS: vfs.NewCrashableMem(), Joins: true}
		r.Nodes["n4"] = n
		n.Host, n.Instance = r.Net.Host("n4"), &replicatest.Instance{Registry: registry.New()}
		var err error
		if n.Node, err = cluster.Open(cluster.Options{Dir: "data", FS: n.FS, NodeID: "n4", Merge: partitionstate.MergeCounters, Format: state.Format, Listener: slowListener{n.Host.Listen("n4")}, Advertise: "n4", Dial: n.Host.Dial}); err != nil {
			r.Fatal(err)
		}
		if err := n.Node.SetCluster("test"); err != nil {
			r.Fatal(err)
		}
		if err := r.Nodes[r.MetaLeader()].Service.Cluster.AddNode(r.Context(), r.Member("n4")); err != nil {
			r.Fatal(err)
		}
		r.Join("n4")
		for range 8 {
			time.Sleep(time.Second)
			votes := 0
			for _, p := range n.Service.Partitions.All() {
				if p.IsLocal() {
					votes++
				}
			}
			if votes >= 2 {
				return
			}
		}
		r.Error("after 8 s the node votes in fewer than two of three partitions")
	})
}
