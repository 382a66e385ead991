package main

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster/testseed"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/client"
)

// loadPause slows down the load of tests that mostly wait for elections and leases. At full speed, the load takes all
// cores from other tests meanwhile. make slow runs these tests without a pause.
var loadPause = flag.Duration("load.pause", 20*time.Millisecond, "pause of a publisher after each event")

// settled waits until no partition moves and each has replicas on three of these nodes.
func (r *trio) settled(through int, nodes ...string) {
	r.Helper()
	servertest.Eventually(r, "every partition is on three of "+strings.Join(nodes, ", "), func() bool {
		c := r.cluster(through)
		for _, p := range c.Partitions {
			if p.Leader == "" || p.Moving || len(p.Replicas) != 3 || slices.ContainsFunc(p.Replicas, func(n string) bool { return !slices.Contains(nodes, n) }) {
				return false
			}
		}
		held := map[string]bool{}
		for _, p := range c.Partitions {
			for _, n := range p.Replicas {
				held[n] = true
			}
		}
		return len(held) == len(nodes) && len(c.Nodes) == len(nodes)
	})
}

func (r *trio) cluster(through int) (c client.Cluster) {
	r.Helper()
	apiOf(r.at(through)).Must(r, 200, "GET", "/api/cluster", "").Into(r, &c)
	return c
}

// comes waits until a node gets a replica of a partition, whether the replica has caught up or not.
func (r *trio) comes(through int, node string) (partition client.Partition) {
	r.Helper()
	servertest.Eventually(r, "a partition comes to "+node, func() bool {
		for _, p := range r.cluster(through).Partitions {
			if p.Moving && slices.Contains(p.Replicas, node) {
				partition = p
				return true
			}
		}
		return false
	})
	return partition
}

// Three nodes are under load. A fourth node joins, and is killed while its first partition is copied to it, as is the
// leader of that partition. Then one node is removed, and another loses its disk and returns with the same id. No
// acknowledged event is lost.
func TestClusterMembers(t *testing.T) {
	t.Parallel()
	seed := testseed.New(t)
	rng := rand.New(rand.NewPCG(seed, 0))
	r := startTrio(t)
	seen := newArrivals()
	rc := receiveFast(t, seen)
	hook := apiOf(r.at(0)).Subscribe(t, rc.URL+"/a", `,"max_retries":50`)
	apiOf(r.at(1)).Subscribe(t, rc.URL+"/b", `,"max_retries":50`)
	stop := make(chan struct{})
	var publishing sync.WaitGroup
	var acknowledged atomic.Int64
	var through [3]atomic.Pointer[child.Process] // nodes that remain in the cluster
	follow := func(nodes ...int) {
		for i := range through {
			through[i].Store(r.at(nodes[i%len(nodes)]))
		}
	}
	follow(0, 1, 2)
	for p := range 3 {
		publishing.Go(func() {
			for i := 0; publishUntilAcknowledged(&through[p], fmt.Sprintf("member-%d-%d", p, i), stop); i++ {
				seen.promise(fmt.Sprintf("member-%d-%d", p, i))
				acknowledged.Add(1)
				<-time.After(*loadPause)
			}
		})
	}
	more := func() {
		enough := acknowledged.Load() + 100
		servertest.Eventually(t, "progress", func() bool { return acknowledged.Load() >= enough })
	}
	more()

	r.add()
	victims := []int{3}
	if p := r.comes(0, "node-4"); rng.IntN(2) == 0 && p.Leader != "node-1" {
		victims = append(victims, r.Index(p.Leader))
	}
	for _, v := range victims {
		r.at(v).Kill()
	}
	r.again(victims...)
	follow(0, 2, 3)
	r.settled(0, "node-1", "node-2", "node-3", "node-4")
	more()

	command(t, r.at(0).URL, "cluster", "remove", "node-9").Want(t, 1, "no such node")
	remove := func(node string) (said clitest.Result) {
		t.Helper()
		servertest.Eventually(t, "every other node answers", func() bool { // not while a node that has just started is slow
			said = command(t, r.at(0).URL, "cluster", "remove", node)
			return !strings.Contains(said.Err, "has lost its majority") && !strings.Contains(said.Err, "nodes are ready")
		})
		return said
	}
	remove("node-2").Want(t, 0, "draining node-2", "removed node-2")
	<-r.at(1).Done
	if log := string(r.at(1).Log); !strings.Contains(log, "removed from the cluster") {
		t.Errorf("the removed node ended with\n%s", log)
	}
	command(t, r.at(0).URL, r.Args(1)...).Want(t, 3, "removed from the cluster") // every time it is started
	r.settled(0, "node-1", "node-3", "node-4")
	remove("node-4").Want(t, 1, "only 2 nodes would remain")
	more()

	follow(0, 3)
	r.at(2).Kill()
	r.wipe(2)
	r.again(2)
	more()
	r.settled(0, "node-1", "node-3", "node-4")
	servertest.Eventually(t, "the new store has all that the lost one had", func() bool {
		c := r.cluster(0)
		return !slices.ContainsFunc(c.Nodes, func(n client.Node) bool { return n.Status != "ready" || n.Voters != 4 })
	})
	close(stop)
	publishing.Wait()
	servertest.Eventually(t, "every acknowledged event at the webhook", func() bool { return len(seen.missing()) == 0 })
	for _, i := range []int{0, 2, 3} {
		servertest.Eventually(t, "every outcome", func() bool {
			s := apiOf(r.at(i)).Must(t, 200, "GET", "/api/webhooks/"+hook.ID+"/stats", "").Object(t)
			return s["pending"] == 0.0 && s["deliveries"].(float64) >= float64(acknowledged.Load())
		})
	}
	t.Logf("%d events acknowledged, %d deliveries came twice", acknowledged.Load(), seen.doubled())
}

// Two nodes with --join can join a node that started alone. They replicate its data, and then any one of the three may
// fail.
func TestClusterOfOneGrows(t *testing.T) {
	t.Parallel()
	peers, err := child.FreeAddresses(1)
	if err != nil {
		t.Fatal(err)
	}
	r := &trio{TB: t, Cluster: &child.Cluster{Dir: t.TempDir(), Peers: peers}}
	t.Cleanup(r.Stop)
	alone := func() { r.Cluster.Nodes[0] = startNode(t, r.DataDir(0), "--cluster-addr", peers[0]) }
	r.Cluster.Nodes = make([]*child.Process, 1)
	alone()
	rc := servertest.Receive(t, servertest.OK)
	hook := apiOf(r.Cluster.Nodes[0]).Subscribe(t, rc.URL, "")
	publish := func(n *child.Process, id string) *servertest.Response {
		return apiOf(n).Ask(t, "POST", "/api/events", `{"event":"order.created","id":"`+id+`","data":{}}`)
	}
	publish(r.Cluster.Nodes[0], "before")
	r.add()
	r.add()
	r.settled(1, "node-1", "node-2", "node-3")
	servertest.Eventually(t, "every node votes", func() bool {
		return !slices.ContainsFunc(r.cluster(1).Nodes, func(n client.Node) bool { return n.Voters != 2 })
	})
	r.at(0).Kill()
	servertest.Eventually(t, "it is accepted without the first node", func() bool { return publish(r.at(1), "after").Status == 202 })
	for _, id := range []string{"before", "after"} {
		servertest.Eventually(t, id+" is delivered", func() bool {
			a := apiOf(r.at(2)).Ask(t, "GET", "/api/events/"+id, "")
			return a.Status == 200 && strings.Contains(a.Raw, hook.ID) && strings.Contains(a.Raw, `"succeeded"`)
		})
	}
	alone()
	r.know()
	r.ready()
	servertest.Eventually(t, "the first node is back", func() bool {
		return !slices.ContainsFunc(r.cluster(0).Nodes, func(n client.Node) bool { return n.Status != "ready" })
	})
}

// add starts another node.
func (r *trio) add() {
	r.Helper()
	if err := r.Cluster.Add(r.Context()); err != nil {
		r.Fatal(err)
	}
	nodes := make([]atomic.Pointer[child.Process], len(r.Cluster.Nodes))
	r.nodes = nodes
	r.know()
}

// wipe deletes the data directory of a node and starts it with an empty one.
func (r *trio) wipe(i int) {
	r.Helper()
	if err := os.RemoveAll(r.DataDir(i)); err != nil {
		r.Fatal(err)
	}
}

// balanced returns the state of the cluster once every partition is led by its preferred node.
func (r *trio) balanced(through int) (c client.Cluster) {
	r.Helper()
	servertest.Eventually(r, "the preferred nodes lead", func() bool {
		c = r.cluster(through)
		return !slices.ContainsFunc(c.Partitions, func(p client.Partition) bool { return p.Leader != p.Replicas[0] })
	})
	return c
}

// onlyHandedOver reports whether a node has handed over what it led, and no other partition has changed its leader.
func (r *trio) onlyHandedOver(through, from int, before client.Cluster) bool {
	r.Helper()
	for i, now := range r.cluster(through).Partitions {
		term := before.Partitions[i].Term
		if r.Index(before.Partitions[i].Leader) == from {
			term++
		}
		if now.Term != term {
			r.Logf("partition %d is in term %d, not %d", now.ID, now.Term, term)
			return false
		}
	}
	return true
}

// Nodes are restarted one after the other while events are published. No publish needs more than one retry, after the
// time in Retry-After. No delivery is made twice, even if its receiver responds only after the node has transferred its
// leadership. Neither is promised if a leader is lost for another reason, such as a stall of the machine.
func TestClusterRestarts(t *testing.T) {
	// Even on a slow machine, a node must not abort the attempts in flight when it stops.
	r := startTrio(t, "--drain-timeout", "2m")
	var mu sync.Mutex
	came := map[string]int{}
	var answer atomic.Pointer[chan struct{}]
	rc := servertest.Receive(t, func(q *http.Request) int {
		gate := *answer.Load()
		mu.Lock()
		came[q.URL.Path+" "+q.Header.Get("webhook-id")]++
		mu.Unlock()
		if q.URL.Path == "/patient" {
			<-gate
		}
		return 200
	})
	apiOf(r.at(0)).Subscribe(t, rc.URL+"/quick", "")
	apiOf(r.at(0)).Subscribe(t, rc.URL+"/patient", `,"timeout_seconds":120`) // it responds after the leadership has moved, even on a slow machine
	published := 0
	var refused []string
	publish := func() {
		t.Helper()
		for range 12 {
			published++
			event := fmt.Sprintf(`{"event":"order.created","id":"restart-%d","data":{}}`, published)
			began := time.Now()
			for try := 0; ; try++ {
				resp, err := http.Post(r.at((published+try)%3).URL+"/api/events", "application/json", strings.NewReader(event))
				wait := ""
				if err == nil {
					resp.Body.Close()
					wait = resp.Header.Get("Retry-After")
				}
				if err == nil && resp.StatusCode == http.StatusAccepted {
					break
				}
				if try > 0 {
					refused = append(refused, fmt.Sprintf("event %d is not accepted at try %d: %v %v", published, try+1, resp, err))
				}
				if time.Since(began) > servertest.Timeout {
					t.Fatal(refused)
				}
				if seconds, err := strconv.Atoi(wait); err == nil {
					<-time.After(time.Duration(seconds) * time.Second)
				}
			}
		}
		servertest.Eventually(t, "every event", func() bool { mu.Lock(); defer mu.Unlock(); return len(came) == 2*published })
	}
	over := make(chan struct{})
	close(over)
	undisturbed := true
	for i := range 3 {
		before := r.balanced(i)
		late := make(chan struct{})
		respond := sync.OnceFunc(func() { close(late) })
		t.Cleanup(respond) // the receiver can only be closed once it has responded
		answer.Store(&late)
		publish()
		answer.Store(&over)
		node := r.at(i)
		if err := node.Cmd.Process.Signal(syscall.SIGTERM); err != nil {
			t.Fatal(err)
		}
		servertest.Eventually(t, "others lead", func() bool {
			return !slices.ContainsFunc(r.cluster((i+1)%3).Partitions, func(p client.Partition) bool { return p.Leader == "" || r.Index(p.Leader) == i })
		})
		publish()
		respond()
		<-node.Done
		publish()
		undisturbed = r.onlyHandedOver((i+1)%3, i, before) && undisturbed
		r.again(i)
	}
	if !undisturbed {
		t.Log("a leader was lost, so refusals and repeated deliveries are not checked")
		return
	}
	for _, r := range refused {
		t.Error(r)
	}
	for what, times := range came {
		if times > 1 {
			t.Errorf("%s came %d times", what, times)
		}
	}
}
