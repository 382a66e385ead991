//go:build slow

package main

import (
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// Three nodes under load grow to six and shrink again, twice. The added nodes return with the same names and addresses,
// and empty disks. One webhook is paused meanwhile, so its keys have deliveries in every partition set.
func TestLoad_ClusterGrowsAndShrinksTwice(t *testing.T) {
	const eventsPerSize = 500

	r := startTrio(t)
	traffic := servertest.NewTraffic(t, apiOf(r.at(0)))
	release := traffic.Backlog()
	traffic.Start(40 * time.Millisecond)
	traffic.Wait(eventsPerSize)

	for round := range 2 {
		for i := 3; i < 6; i++ {
			if round == 0 {
				r.add()
			} else {
				r.wipe(i)
				r.again(i)
			}
		}
		traffic.Through(r.running(6)...)
		grown := apiOf(r.at(0)).AllLead(t, 6)
		traffic.Wait(eventsPerSize)

		for i := 3; i < 6; i++ {
			r.remove(i)
		}
		traffic.Through(r.running(3)...)
		servertest.Eventually(t, "fewer open partitions", func() bool { return apiOf(r.at(0)).AllLead(t, 3) < grown })
		traffic.Wait(eventsPerSize)
	}

	release()
	traffic.Finish()
	for _, node := range r.running(3) {
		node.Settled(t, 3)
	}
}

// running returns the APIs of the first n nodes. The test fails if one of them has ended.
func (r *trio) running(n int) (all []servertest.API) {
	r.Helper()
	for i, node := range r.Nodes[:n] {
		select {
		case <-node.Done:
			r.Fatalf("%s has ended by itself", child.NodeName(i))
		default:
			all = append(all, apiOf(node))
		}
	}
	return all
}

// remove removes a node from the cluster, and waits until it has ended for that reason.
func (r *trio) remove(i int) {
	r.Helper()
	name := child.NodeName(i)
	servertest.Eventually(r, "the removal of "+name+" to begin", func() bool { // not while a node is slow to answer
		return apiOf(r.at(0)).Ask(r, "DELETE", "/api/cluster/nodes/"+name, "").Body.Success
	})

	select {
	case <-r.at(i).Done:
	case <-time.After(servertest.Timeout):
		r.Fatalf("%s still runs: %+v", name, r.cluster(0).Partitions)
	}

	const exitRemoved = 3
	if code := r.at(i).Cmd.ProcessState.ExitCode(); code != exitRemoved {
		r.Fatalf("%s ended with code %d, want %d", name, code, exitRemoved)
	}
}
