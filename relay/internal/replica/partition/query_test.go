package partition_test

import (
	"bytes"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay/internal/query"
	"github.com/omnisales/edgerelay/relay/internal/replica/partition"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

var countID = query.Define("test.count_id", func(s query.Source, id string) (int, error) {
	found, err := partitionstate.FindEvents(s, 1, id)
	return len(found), err
})

func sum(results query.Results[int]) (total int) {
	for n := range results.Values {
		total += n
	}
	return total
}

type work struct {
	Time  time.Duration
	Bytes int
}

// doWork fills its result with a pattern that shows a missing or repeated piece. It panics for negative Bytes.
var doWork = query.Define("test.work", func(_ query.Source, w work) ([]byte, error) {
	time.Sleep(w.Time)
	return bytes.Repeat([]byte("abcdefg"), w.Bytes/7), nil
})

// onActive selects the partition that Cluster.NodeWithoutReplica lacks.
func onActive(p *partition.Partitions) query.Scope {
	return query.Scope{Partitions: []int{p.Active()[0].Index}, Wait: query.FullWait}
}

func TestQueryOnAnotherNodeMayBeSlowAndLarge(t *testing.T) {
	longtest.Skip(t)
	t.Parallel()
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		away := r.NodeWithoutReplica().Service.Partitions

		_, err := doWork.In(r.Context(), away, work{Bytes: -7}, onActive(away))
		if !strings.Contains(fmt.Sprint(err), "on node") {
			r.Errorf("a query that panics on another node returns %v", err)
		}

		got, err := doWork.In(r.Context(), away, work{8 * time.Second, 7 << 20}, onActive(away))
		if err != nil || len(got.Parts) != 1 || !bytes.Equal(got.Parts[0].Value, bytes.Repeat([]byte("abcdefg"), 1<<20)) {
			r.Errorf("%d results with %+v: %v", len(got.Parts), got.Coverage, err)
		}
	})
}

func TestSlowQueriesDelayNoOtherCalls(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		away := r.NodeWithoutReplica().Service.Partitions
		var slow sync.WaitGroup
		defer slow.Wait()
		for range 400 { // more than a node's slots for calls
			slow.Go(func() {
				if got, err := doWork.In(r.Context(), away, work{Time: time.Second}, onActive(away)); len(got.Parts) != 1 || !got.Remote {
					r.Errorf("a slow query: %+v, %v", got, err)
				}
			})
			time.Sleep(time.Millisecond)
		}

		began := time.Now()
		if _, err := countID.Complete(r.Context(), away, "evt_1"); err != nil || time.Since(began) > 50*time.Millisecond {
			r.Errorf("a quick query took %v: %v", time.Since(began), err)
		}
	})
}
