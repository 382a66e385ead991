package partition_test

import (
	"fmt"
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// Under load, attempts share rows only if every node can read such rows.
func TestAttemptsShareRowsFromFormat7(t *testing.T) {
	t.Parallel()
	const attempts = 400
	for format, wantShared := range map[int]bool{state.Format6: false, state.Format7: true} {
		replicatest.WithThreeNodesOf(t, format, func(r *replicatest.Cluster) {
			node := r.Nodes["n1"].Service
			r.WaitFor("all nodes have reported their format", func() bool { return node.Metadata.FormatActive(format) })
			w := &relay.Webhook{ID: "w", Tenant: 1, Name: "n", Active: true, Events: []string{"*"}}
			if _, err := node.Changes.PutWebhook(r.Context(), w); err != nil {
				r.Fatal(err)
			}
			var events []partitionstate.NewEvent
			for i := range attempts {
				events = append(events, replicatest.Event(fmt.Sprint("evt_", i)))
			}
			if _, err := node.Publisher.Accept(r.Context(), events); err != nil {
				r.Fatal(err)
			}
			rows := 0
			r.WaitFor("all attempts are logged", func() bool {
				logged := uint64(0)
				rows = 0
				for _, reader := range replicatest.Readers(node.Partitions) {
					status, err := partitionstate.LoadStatus(reader)
					if err == nil {
						err = reader.Scan([]byte("a"), []byte("b"), false, func(_, _ []byte) bool { rows++; return true })
					}
					if err != nil {
						r.Fatal(err)
					}
					logged += status.LastAttempt
				}
				return logged == attempts
			})
			if shared := rows < attempts; shared != wantShared || rows == 0 {
				r.Errorf("with format %d, %d attempts have %d rows", format, attempts, rows)
			}
		})
	}
}
