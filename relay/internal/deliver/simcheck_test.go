package deliver

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
)

// check waits until every delivery is final and checks the results. Each event must have that many targets.
func (s *sim) check(targets int) {
	s.eventually("every node is ready", func() bool {
		return !slices.ContainsFunc(s.present(), func(n *simNode) bool { return n.Service.Cluster.Ready() != nil })
	})
	var readers []state.Reader
	s.eventually("every delivery is final", func() bool {
		time.Sleep(5 * time.Second)
		var err error
		if readers, err = replicatest.CurrentReaders(context.Background(), s.some(s.rng).Service.Partitions); err != nil {
			return false
		}
		n, err := s.pending(readers)
		return err == nil && n == 0 && !s.replaying(readers)
	})
	webhooks := s.some(s.rng).Registry
	s.mu.Lock()                   // a late request may be in flight
	places := map[string]uint64{} // partition and sequence of each event; later events of a key have higher ones
	for id, matched := range s.matched {
		partition, e, err := find(readers, id)
		if err != nil || e == nil {
			s.t.Errorf("%s was acknowledged and has disappeared (%v)", id, err)
			continue
		}
		if matched != targets {
			s.t.Errorf("%s matched %d webhooks, want %d", id, matched, targets)
		}
		places[id] = uint64(partition)<<32 | e.Sequence
		s.checkDeliveries(readers[partition], webhooks, e, matched)
	}
	s.checkOrder(places, readers)
	s.mu.Unlock()
	s.checkReplicasEqual()
}

// pending counts the deliveries that are not final, including those below the cursor.
func (s *sim) pending(readers []state.Reader) (n int, err error) {
	for _, r := range readers {
		status, err := partitionstate.LoadStatus(r)
		for sequence := uint64(1); err == nil && sequence <= status.Sequence; sequence++ {
			var e *relay.Event
			if e, err = partitionstate.LoadHeader(r, sequence); e != nil && err == nil {
				var all []partitionstate.Delivery
				all, err = partitionstate.Deliveries(r, e)
				for _, d := range all {
					if !d.State.Terminal() {
						n++
					}
				}
			}
		}
		if err != nil {
			return 0, err
		}
	}
	return n, nil
}

// replaying reports whether a replay job is in progress or about to start.
func (s *sim) replaying(readers []state.Reader) bool {
	for _, r := range readers {
		expected, err := partitionstate.Recoveries(r)
		jobs, jobsErr := partitionstate.JobsInProgress(r)
		if err != nil || jobsErr != nil || len(expected)+len(jobs) > 0 {
			return true
		}
	}
	return false
}

// checkDeliveries checks the deliveries of an acknowledged event.
func (s *sim) checkDeliveries(r state.Reader, webhooks *registry.Registry, e *relay.Event, matched int) {
	all, err := partitionstate.Deliveries(r, e)
	if err != nil || len(all) != matched {
		s.t.Errorf("%s has %d deliveries, but was acknowledged with %d (%v)", e.ID, len(all), matched, err)
	}
	for _, d := range all {
		webhook := webhooks.Webhook(d.Webhook).ID
		drops := strings.Contains(webhook, "sifted") && sieve(&relay.ChainInput{EventID: e.ID}, nil).Verdict == relay.ChainDrop
		switch {
		case drops && d.State == relay.Filtered:
		case d.State == relay.Succeeded && s.taken[webhook+e.ID]:
		case d.State == relay.Dead && (unwanted(e.ID) || !strings.HasPrefix(webhook, "picky")):
		default:
			s.t.Errorf("%s is %v for %s; accepted by the receiver: %v", e.ID, d.State, webhook, s.taken[webhook+e.ID])
		}
	}
}

// checkOrder checks the order of requests to ordered webhooks.
func (s *sim) checkOrder(places map[string]uint64, readers []state.Reader) {
	for webhook, ids := range s.started {
		last, received := map[string]string{}, map[string][]string{}
		for i, id := range ids {
			key := simEvent(id, 0).Event.OrderingKey
			if key == "" || !strings.HasSuffix(webhook, "-ordered") || places[id] == 0 {
				continue
			}
			received[key] = append(received[key], s.requestLog[webhook][i])
			if before := last[key]; places[before] > places[id] {
				s.t.Errorf(
					"%s of the key %s is sent to %s after %s, which was accepted after it: %s",
					id,
					key,
					webhook,
					before,
					strings.Join(received[key][max(0, len(received[key])-12):], "; "),
				)
				for _, which := range []string{before, id} {
					r := readers[places[which]>>32]
					closed, _ := partitionstate.LoadClosed(r)
					status, _ := partitionstate.LoadStatus(r)
					s.t.Logf(
						"%s has position %x; its partition: closed %+v, status %+v; requests: %v",
						which,
						places[which],
						closed,
						status,
						s.requestLog[which],
					)
				}
			}
			last[key] = id
		}
	}
}

// checkReplicasEqual compares each group's state on all nodes once they have applied the same entries.
func (s *sim) checkReplicasEqual() {
	for id := range s.groups() {
		s.eventually("the replicas have applied the same entries", func() bool {
			indexes, states := map[string]bool{}, map[string]map[string]string{}
			for _, n := range s.present() {
				g := n.Group(id)
				if g == nil {
					continue
				}
				rows := map[string]string{}
				if err := g.View().Scan(nil, nil, false, func(k, v []byte) bool {
					rows[string(k)] = string(v)
					return true
				}); err != nil {
					s.t.Fatal(err)
				}
				// The key 0 has the last applied entry. AppliedIndex changes only after the rows have.
				indexes[rows["\x00"]], states[n.Name] = true, rows
			}
			if len(indexes) == 1 {
				s.checkRowsEqual(id, states)
			}
			return len(indexes) == 1 && len(states) >= min(3, len(s.present())) // otherwise a replica is about to start
		})
	}
}

// checkRowsEqual reports the first row that each replica of a group has and another one doesn't.
func (s *sim) checkRowsEqual(id cluster.GroupID, states map[string]map[string]string) {
	for node, rows := range states {
		for other, theirs := range states {
			for _, k := range slices.Sorted(maps.Keys(rows)) {
				if v, ok := theirs[k]; !ok || v != rows[k] {
					s.t.Errorf("group %d, key %q: %s has %x, but %s has %x", id, k, node, rows[k], other, v)
					break
				}
			}
		}
	}
}

// explain logs what an engine's lanes wait for.
func (s *sim) explain(e *Engine) {
	e.mu.Lock()
	defer e.mu.Unlock()
	now := e.opt.Now()
	for d := range e.leading {
		for _, l := range d.lanes {
			if l.idle() {
				continue
			}
			ep := l.endpoint
			s.t.Logf(
				"webhook %d: %d queued, %d in flight, %d parked, backlog %v, paused %v; cursor %d of %d, behind %v",
				l.webhook,
				l.queue.Len(),
				len(l.inFlight),
				len(l.parked),
				l.backlog.exists,
				l.paused,
				d.cursor.at,
				d.newest,
				l.position.behind(),
			)
			s.t.Logf(
				"endpoint: %d in flight, paced for %v, limits %+v",
				ep.inFlight,
				ep.afterFailure.Sub(now),
				ep.limits,
			)
			if l.ordering == nil {
				continue
			}
			s.t.Logf(
				"predecessors were clear in round %d, unconfirmed groups %x, %d groups to read",
				l.ordering.clearIn,
				l.ordering.unconfirmed,
				l.ordering.wantRows.Len(),
			)
			for id, q := range l.ordering.byKey {
				s.t.Logf(
					"group %x: head %d, %d waiting, has rows %v, spilling %v, wants rows %v",
					id,
					q.head,
					q.waiting.Len(),
					q.hasRows,
					q.uncommitted,
					q.wantsRows,
				)
			}
		}
	}
}
