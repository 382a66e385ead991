package replicatest

import (
	"context"

	"github.com/omnisales/edgerelay/relay/internal/query"
	"github.com/omnisales/edgerelay/relay/internal/replica/partition"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// Readers returns a reader of each partition, by index, so that a test can look at any row.
func Readers(partitions *partition.Partitions) (readers []state.Reader) {
	for _, p := range partitions.Started() {
		for len(readers) < p.Index {
			readers = append(readers, dropped{})
		}
		readers = append(readers, p.Reader())
	}
	return readers
}

var catchUp = query.Define("test.catch_up", func(query.Source, bool) (bool, error) { return true, nil })

// CurrentReaders is Readers with everything that was committed before the call.
func CurrentReaders(ctx context.Context, partitions *partition.Partitions) ([]state.Reader, error) {
	_, err := catchUp.Complete(ctx, partitions, true)
	for _, p := range partitions.Started() {
		if err == nil && p.IsLocal() { // the query may have run on another replica
			err = p.CatchUp(ctx)
		}
	}
	return Readers(partitions), err
}

// dropped is a partition that was deleted.
type dropped struct{}

func (dropped) Get([]byte) ([]byte, bool, error)                         { return nil, false, nil }
func (dropped) Scan(_, _ []byte, _ bool, _ func(_, _ []byte) bool) error { return nil }
