package deliver

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/cluster/clustertest"
	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/wire"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// TestSimulation runs three to five complete nodes without their APIs, and publishes the same events repeatedly through
// all of them. Meanwhile it causes faults of every kind, clock jumps and leader changes, and lets nodes join, leave or
// lose their disk. It checks that:
//
//   - publishing and reading an id is linearizable (history_test.go),
//   - each term of a partition has one dispatcher, and no two leaders exist at once,
//   - ordered events are sent in order,
//   - the replicas are equal,
//   - no event fails because it was in a batch with one that the receiver rejects,
//   - every acknowledged event is delivered, dropped by its plugin, or a dead letter in the end.
func TestSimulation(t *testing.T) {
	longtest.Skip(t)
	t.Parallel()
	clustertest.Simulate(t, 20, simulate)
}

const (
	simPartitions = 2
	simPublishers = 4
)

// sim is a run with one seed.
type sim struct {
	*clustertest.Cluster
	t      *testing.T
	rng    *rand.Rand    // used by the goroutine that causes faults
	rest   time.Duration // mean pause of a publisher; some clusters are quiet
	voters []string      // servers that founded the cluster
	bounds bounds        // of all engines
	peers  map[string]string
	stop   chan struct{}
	wg     sync.WaitGroup

	mu          sync.Mutex
	nodes       map[string]*simNode
	members     map[string]bool   // servers that have joined
	removed     map[string]string // node -> server that was told of its removal
	left        int               // number of removed nodes
	groupsYet   cluster.GroupID
	ahead       map[string]time.Duration // clock error by node
	dispatchers map[string]string        // partition and term -> node
	ledAt       time.Time                // when the last dispatcher started
	started     map[string][]string      // webhook -> event ids of its requests
	requestLog  map[string][]string      // webhook -> senders and times of its requests
	taken       map[string]bool          // webhook and id that a receiver accepted
	well        bool                     // all receivers are healthy
	matched     map[string]int           // acknowledged id -> number of webhooks
	cutOff      string                   // the node that reaches no receiver, or ""
	requests    int
	ids         int

	history history
}

// simNode is one run of a node's process.
type simNode struct {
	*clustertest.Process
	*replicatest.Instance
	engine *Engine
}

func simulate(t *testing.T, seed uint64, faults int) (sum clustertest.SimStats) {
	var s *sim
	synctest.Test(t, func(t *testing.T) {
		s = newSim(t, seed)
		defer s.Close()
		s.subscribe(simReceivers...)
		s.rng = rand.New(rand.NewPCG(seed, 7)) // the setup has drawn a varying number of times
		for i := range uint64(simPublishers) {
			s.wg.Go(func() { s.publish(rand.New(rand.NewPCG(seed, 10+i))) })
		}
		s.wg.Go(func() { s.read(rand.New(rand.NewPCG(seed, 9))) })
		s.wg.Go(s.watch)
		for range faults {
			s.fault()
			time.Sleep(time.Duration(s.rng.Int64N(int64(time.Second))))
		}
		s.Heal()
		s.mu.Lock()
		s.well = true
		s.cutOff = ""
		s.mu.Unlock()
		time.Sleep(5 * time.Second)
		close(s.stop)
		s.wg.Wait()
		s.check(len(simReceivers))
		s.history.check(t)
	})
	accepts, reads := s.history.count()
	return clustertest.SimStats{
		Faults:     int64(faults),
		Lost:       int64(s.Net.Lost()),
		Operations: int64(accepts + reads + s.requests),
		Notes: fmt.Sprintf(
			"%d publishes of %d ids, %d reads, %d requests, %d dispatchers, %d nodes taken in, %d removed",
			accepts,
			s.ids,
			reads,
			s.requests,
			len(s.dispatchers),
			len(s.members)-3,
			s.left,
		),
	}
}

// dispatcherStarted checks that a partition's term has only one dispatcher.
func (s *sim) dispatcherStarted(n *simNode, partition partitionstate.Leader, term uint64) {
	if !n.Alive() {
		return
	}
	for id := range s.groups() {
		if g := n.Group(id); g != nil && partition.Reader() == state.Reader(g.View()) {
			key := fmt.Sprintf("partition %d in term %d", id, term)
			s.mu.Lock()
			// a dispatcher starts again on the same node after a failed transfer
			if other := s.dispatchers[key]; other != "" && other != n.Name {
				s.t.Errorf("%s has dispatchers on %s and %s", key, other, n.Name)
			}
			s.dispatchers[key] = n.Name
			s.ledAt = time.Now()
			s.mu.Unlock()
			return
		}
	}
	s.t.Error("a dispatcher without a partition")
}

// groups returns how many raft groups there have ever been.
func (s *sim) groups() cluster.GroupID {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, l := range s.Processes() {
		for id := s.groupsYet; id < s.groupsYet+8; id++ { // earlier groups may not be open yet
			if l.Group(id) != nil {
				s.groupsYet = id + 1
			}
		}
	}
	return s.groupsYet
}

// pause waits. It returns false at once when the load ends.
func (s *sim) pause(d time.Duration) bool {
	select {
	case <-s.stop:
		return false
	case <-time.After(d):
		return true
	}
}

// watch checks all the time that no group has two leaders.
func (s *sim) watch() {
	for s.pause(5 * time.Millisecond) {
		for id := range s.groups() {
			s.CheckSingleLeader(id)
		}
	}
}

// eventually waits up to two minutes until so returns true.
func (s *sim) eventually(what string, so func() bool) {
	s.t.Helper()
	for range 1200 {
		if so() {
			return
		}
		s.Supervise()
		time.Sleep(100 * time.Millisecond)
	}
	nodes, placed := s.some(s.rng).Service.Cluster.ClusterStatus(context.Background())
	s.t.Logf("%+v", placed)
	for _, n := range nodes {
		s.t.Logf("%+v", n)
	}
	for _, n := range s.present() {
		s.t.Logf("%s: alive %v, ready: %v", n.Name, n.Alive(), n.Service.Cluster.Ready())
		s.explain(n.engine)
	}
	s.t.Fatalf("not reached: %s", what)
}

// simReceivers are the webhooks, named after the behaviour of their receivers.
var simReceivers = []string{
	"well", "well-ordered", "flaky", "flaky-ordered", "slow", "down", "sifted",
	"picky-batches-ordered", "flaky-sifted-batches", "flaky-delayed-ordered",
}

// unwanted reports whether a picky receiver rejects requests with an event.
func unwanted(id string) bool { return strings.HasSuffix(id, "7") }

func (s *sim) subscribe(receivers ...string) {
	s.eventually("a plugin is uploaded", func() bool {
		_, err := s.some(s.rng).Service.Changes.PutPlugin(
			context.Background(),
			&relay.Plugin{Tenant: 1, Name: "sieve"},
			[]byte("any"),
		)
		return err == nil
	})
	for _, does := range receivers {
		w := &relay.Webhook{
			Tenant:         1,
			ID:             does,
			URL:            "http://127.0.0.1:1000",
			Events:         []string{"*"},
			Active:         true,
			TimeoutSeconds: 10,
			MaxRetries:     4,
			MaxInFlight:    16,
			Ordered:        strings.HasSuffix(does, "-ordered"),
			AutoReplay:     does == "flaky-ordered" || does == "down",
			Retry:          relay.Retry{InitialDelayMS: 50, MaxDelayMS: 1000, Multiplier: 2},
			Secret:         sealed(secretA),
		}
		switch does {
		case "quiet", "quiet-ordered":
			w.Events = []string{"order.created"}
		case "bulk", "bulk-ordered":
			w.Events = []string{"product.updated"}
			w.MaxInFlight = 2
		case "flaky-delayed-ordered":
			w.DelayMS = 4000
		case "patient-ordered":
			w.MaxInFlight = 1
		case "sifted", "flaky-sifted-batches":
			w.Plugins = []relay.ChainEntry{{Name: "sieve", OnError: relay.OnErrorRetry}}
		}
		if strings.Contains(does, "batches") {
			w.Batch = &relay.Batch{MaxEvents: 6, MaxBytes: 500, MaxWaitMs: 300}
		}
		s.eventually("a webhook is created", func() bool {
			again := *w
			_, err := s.some(s.rng).Service.Changes.PutWebhook(context.Background(), &again)
			return err == nil
		})
	}
}

// fault causes one random fault.
func (s *sim) fault() {
	name, other := s.some(s.rng).Name, s.some(s.rng).Name
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	switch s.rng.IntN(20) {
	case 0, 1:
		s.setClock(name)
	case 2: // this and the next may fail
		_ = s.some(s.rng).Service.Cluster.Transfer(ctx, 1+uint32(s.rng.IntN(int(s.groups())-1)), other)
	case 3:
		if g := s.some(s.rng).Group(cluster.GroupID(s.rng.IntN(int(s.groups())))); g != nil {
			_ = g.TransferLeadership(ctx, "")
		}
	case 4:
		_ = s.some(s.rng).Service.Cluster.Repartition(ctx, 1+s.rng.IntN(4))
	case 5, 6:
		s.join(ctx)
	case 7:
		_ = s.some(s.rng).Service.Cluster.RemoveNode(ctx, name, false)
	case 8:
		s.cutEgress(name)
	case 9:
		s.stutter(name)
	default:
		if s.rng.IntN(2) == 0 { // faults must not pile up, because two of three nodes must reach each other
			s.Net.Heal()
		}
		s.Fault(s.rng)
	}
}

// setClock makes a node's clock jump by minutes or by days, which is longer than the retention.
func (s *sim) setClock(name string) {
	far := 10 * time.Minute
	if s.rng.IntN(2) == 0 {
		far = 40 * 24 * time.Hour
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.ahead[name] = time.Duration(s.rng.Int64N(int64(2*far))) - far
}

// simEvent returns an event with one of its possible contents. The ordering key, and so the partition, depends only on
// the id.
func simEvent(id string, content int) partitionstate.NewEvent {
	h := fnv.New32a()
	_, _ = h.Write([]byte(id))
	e := partitionstate.NewEvent{
		Event: &relay.Event{
			Tenant:      1,
			ID:          id,
			Type:        "order.created",
			OrderingKey: []string{"", "", "a", "b", "c", "d"}[h.Sum32()%6],
			CreatedAt:   1,
			Data:        fmt.Appendf(nil, `{"content":%d}`, content),
		},
	}
	binary.BigEndian.PutUint32(e.Digest[:], uint32(content))
	return e
}

// draw returns a new id or a recent one, sometimes with another content.
func (s *sim) draw(rng *rand.Rand) (id string, content int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ids > 0 && rng.IntN(3) == 0 {
		return fmt.Sprint("evt_", s.ids-rng.IntN(min(s.ids, 20))), rng.IntN(10) / 9
	}
	s.ids++
	return fmt.Sprint("evt_", s.ids), 0
}

// publish publishes a few events at a time through random nodes.
func (s *sim) publish(rng *rand.Rand) {
	for s.pause(time.Duration(rng.Int64N(int64(2 * s.rest)))) {
		n := s.some(rng)
		var events []partitionstate.NewEvent
		for range 1 + rng.IntN(4) {
			id, content := s.draw(rng)
			if !slices.ContainsFunc(events, func(e partitionstate.NewEvent) bool { return e.Event.ID == id }) {
				events = append(events, simEvent(id, content))
			}
		}
		call := s.history.begin()
		accepted, err := n.Service.Publisher.Accept(context.Background(), events)
		var partial *relay.PartialError
		for i, e := range events {
			content := int(binary.BigEndian.Uint32(e.Digest[:]))
			one := err
			if errors.As(err, &partial) {
				one = partial.Errs[i]
			}
			switch {
			case one == nil && n.Alive():
				s.acknowledged(e.Event.ID, accepted[i])
				s.history.accepted(call, e.Event.ID, content, accepted[i])
			case one == nil, isUnknown(one):
				s.history.unknown(call, e.Event.ID, content)
			}
		}
	}
}

func isUnknown(err error) bool {
	e, ok := relay.AsError(err)
	return !ok || e.Code == relay.CodeOutcomeUnknown
}

func (s *sim) acknowledged(id string, a partitionstate.Accepted) {
	if a.Conflict {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.requestLog[id] = append(s.requestLog[id], fmt.Sprintf("%+v at %s", a, time.Now().UTC().Format("04:05.000")))
	if before, ok := s.matched[id]; ok && before != a.Matched {
		s.t.Errorf("%s matched %d webhooks, then %d", id, before, a.Matched)
	}
	s.matched[id] = a.Matched
}

// read looks up recent ids through random nodes.
func (s *sim) read(rng *rand.Rand) {
	for s.pause(s.rest) {
		s.readOne(s.some(rng), rng)
	}
}

func (s *sim) readOne(n *simNode, rng *rand.Rand) {
	defer n.recoverIfDead()
	s.mu.Lock()
	id := fmt.Sprint("evt_", s.ids-rng.IntN(min(s.ids, 20)+1))
	s.mu.Unlock()
	call := s.history.begin()
	readers, err := replicatest.CurrentReaders(context.Background(), n.Service.Partitions)
	if err != nil || !n.Alive() {
		return
	}
	_, e, err := find(readers, id)
	if !n.Alive() || isUnavailable(err) {
		return // the node would have to ask others for this partition
	}
	if err != nil {
		s.t.Error(err)
	}
	s.history.found(call, id, e)
}

func isUnavailable(err error) bool {
	e, ok := relay.AsError(err)
	return ok && e.Code == relay.CodeUnavailable
}

// find looks up an event in all partitions; e is nil if there is none.
func find(readers []state.Reader, id string) (partition int, e *relay.Event, err error) {
	for i, reader := range readers {
		found, err := partitionstate.FindEvents(reader, 1, id)
		if err != nil {
			return 0, nil, err
		}
		if len(found) > 1 || len(found) == 1 && e != nil {
			return 0, nil, fmt.Errorf("%s exists twice", id)
		}
		if len(found) == 1 {
			if e, err = partitionstate.LoadEvent(reader, found[0]); err != nil {
				return 0, nil, err
			}
			partition = i
		}
	}
	return partition, e, nil
}

// simClient connects a node with the receivers.
type simClient struct {
	*sim
	node *simNode
}

// Do answers a request. The answer depends on the webhook's name and on chance.
func (c simClient) Do(req *wire.Request, resp *wire.Response) *relay.AttemptError {
	*resp = wire.Response{Remote: "receiver"}
	if err := c.connect(); err != nil || req.ConnectOnly {
		return err
	}
	header := readHead(req.HeaderLines)
	webhook, ids := header.Get("X-Webhook-ID"), eventsOf(header, req.Body)
	if !c.node.Alive() {
		return errDead
	}
	c.mu.Lock()
	c.requests++
	c.started[webhook] = append(c.started[webhook], ids...)
	for _, id := range ids {
		c.requestLog[webhook] = append(c.requestLog[webhook], fmt.Sprintf("%s attempt %s by %s at %s",
			id, header.Get("X-Webhook-Attempt"), c.node.Name, time.Now().UTC().Format("04:05.000")))
	}
	lot := rand.New(rand.NewPCG(uint64(c.requests), 1))
	status, took := 200, time.Duration(1+lot.IntN(20))*time.Millisecond
	switch {
	case strings.HasPrefix(webhook, "picky") && slices.ContainsFunc(ids, unwanted):
		status = 400
	case c.well:
	case webhook == "down", strings.HasPrefix(webhook, "flaky") && lot.IntN(3) == 0:
		status = 500
	case webhook == "slow", strings.HasPrefix(webhook, "bulk"):
		took = time.Duration(lot.IntN(1000)) * time.Millisecond
	case webhook == "patient-ordered":
		took = 12 * time.Second
	}
	for _, id := range ids {
		c.taken[webhook+id] = c.taken[webhook+id] || status == 200
	}
	c.mu.Unlock()
	time.Sleep(took)
	if !c.node.Alive() {
		return errDead
	}
	resp.Status = status
	return nil
}
