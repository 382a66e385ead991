package replica_test

import (
	"bufio"
	"fmt"
	"log/slog"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster/clustertest"
	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/internal/api/stream"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
)

// ids writes only the event id of a message.
type ids struct{}

func (ids) Event(dst []byte, e *relay.Event) ([]byte, error) { return append(dst, e.ID...), nil }

func (ids) Attempt(dst []byte, a *relay.Attempt, _ []byte, _ *relay.Event) ([]byte, error) {
	return append(dst, a.EventID...), nil
}

// streamListener counts the messages of a node's stream, by kind and event.
type streamListener struct {
	mu     sync.Mutex
	counts map[string]int
}

// listen opens a stream at a node. stop ends it.
func listen(r *replicatest.Cluster, n *replicatest.Node) (e *streamListener, stop func()) {
	r.Helper()
	keys, err := access.NewKeyring([32]byte{1})
	if err != nil {
		r.Fatal(err)
	}
	hub := stream.New(stream.Options{Partitions: n.Service.Partitions,
		Registry: n.Registry, Encoder: ids{}, OneTenant: func() bool { return true }, MaxStreams: 1, RingBytes: 1 << 20, TotalBytes: 1 << 20, CursorCodec: keys.CursorCodec(), Logger: slog.New(slog.DiscardHandler)})
	applied := hub.Notify
	n.Applied.Store(&applied)
	serve, err := hub.Subscribe(stream.Request{Tenant: 1, Allowed: func() bool { return true }})
	if err != nil {
		r.Fatal(err)
	}
	server, client := net.Pipe()
	e = &streamListener{counts: map[string]int{}}
	var ended sync.WaitGroup
	ended.Go(func() {
		defer server.Close()
		serve(server, nil)
	})
	in := bufio.NewScanner(client)
	in.Scan() // the stream is open
	ended.Go(func() {
		kind := ""
		for in.Scan() {
			switch name, value, _ := strings.Cut(in.Text(), ": "); name {
			case "event":
				kind = value
			case "data":
				e.mu.Lock()
				e.counts[kind+" "+value]++
				e.mu.Unlock()
			}
		}
	})
	return e, func() { hub.Close(); ended.Wait() }
}

// Every node's stream has each event and each attempt once, whichever node leads the partition or made the attempt, and
// also without a local replica.
func TestEveryNodeStreamsAllEvents(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		r.Put(r.Nodes["n1"], "w")
		r.AddNode("n4")
		r.Placed()
		r.WaitFor("each node leads one partition, and has no replica of one", func() bool {
			for _, n := range r.Nodes {
				led, away := 0, 0
				for _, p := range n.Service.Partitions.Started() {
					if p.Leads() {
						led++
					}
					if !p.IsLocal() {
						away++
					}
				}
				if led != 1 || away != 1 {
					return false
				}
			}
			return true
		})
		streams := map[string]*streamListener{}
		for name, n := range r.Nodes {
			e, stop := listen(r, n)
			defer stop()
			streams[name] = e
		}
		for i, want := 0, 0; want < 8; i++ {
			id := fmt.Sprint("evt_", i)
			if relay.Partition(1, "", id, 4) != want/2 {
				continue // one in each partition
			}
			r.Publish(r.Nodes["n1"], id)
			want += 2
			for name, e := range streams {
				r.WaitFor(fmt.Sprintf("the stream of %s has %s and its attempt", name, id), func() bool {
					e.mu.Lock()
					defer e.mu.Unlock()
					return e.counts["event "+id] == 1 && e.counts["attempt "+id] == 1 && len(e.counts) == want
				})
			}
		}
	})
}

// An isolated node comes back and reports that it is ready. A stream that starts there then has only new events.
func TestStreamAfterIsolationHasOnlyNewEvents(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		n1, n3 := r.Nodes["n1"], r.Nodes["n3"]
		r.Net.Isolate("n3", "n1", "n2")
		r.WaitFor("the other nodes lead all partitions", func() bool {
			for partition := range 4 {
				if !n1.Service.Partitions.Started()[partition].Leads() && !r.Nodes["n2"].Service.Partitions.Started()[partition].Leads() {
					return false
				}
			}
			return true
		})
		for i := range 3000 {
			r.Publish(n1, fmt.Sprint("old_", i))
		}
		time.Sleep(time.Minute)
		r.Net.SetFaults(clustertest.Faults{Delay: 20 * time.Millisecond})
		r.Net.Heal()
		r.WaitFor("n3 is ready", func() bool { return n3.Service.Cluster.Ready() == nil })
		e, stop := listen(r, n3)
		defer stop()
		r.Publish(n1, "new")
		r.WaitFor("the stream has the new event", func() bool {
			e.mu.Lock()
			defer e.mu.Unlock()
			return e.counts["event new"] == 1
		})
		time.Sleep(30 * time.Second)
		e.mu.Lock()
		defer e.mu.Unlock()
		if len(e.counts) != 1 {
			t.Errorf("a stream that started afterwards has %d older messages", len(e.counts)-1)
		}
	})
}
