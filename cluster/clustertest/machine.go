package clustertest

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"sync"

	"github.com/cespare/xxhash/v2"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/cluster/compression"
)

// CounterMachine is a state machine that counts how often each number was applied. It also keeps a hash over everything
// that it has applied, in order.
type CounterMachine struct {
	group   cluster.GroupID
	checker *Checker
	process *Process
}

// Number returns an entry that contains a number, followed by size bytes.
func Number(n uint64, size int) []byte {
	return append(binary.BigEndian.AppendUint64(nil, n), make([]byte, size)...)
}

func key(n uint64) []byte { return binary.BigEndian.AppendUint64([]byte{'n'}, n) }

var chainKey = []byte{'h'}

// Apply implements cluster.StateMachine.
func (l *CounterMachine) Apply(b *cluster.Batch, entries []cluster.Entry) ([]any, error) {
	results := make([]any, len(entries))
	chain, _, err := b.Get(chainKey)
	if err != nil {
		return nil, err
	}
	for i, e := range entries {
		if len(e.Data) < 8 {
			return nil, fmt.Errorf("entry %d is cut short", e.Index)
		}
		n := binary.BigEndian.Uint64(e.Data)
		count, _, err := b.Get(key(n))
		if err != nil {
			return nil, err
		}
		times := byte(1)
		if len(count) > 0 {
			times = count[0] + 1
		}
		chain = binary.BigEndian.AppendUint64(nil, xxhash.Sum64(binary.BigEndian.AppendUint64(append(chain, e.Data[:8]...), e.Index)))
		if err := b.Set(key(n), append([]byte{times}, e.Data[8:]...)); err != nil {
			return nil, err
		}
		results[i] = binary.BigEndian.Uint64(chain)
	}
	return results, b.Set(chainKey, chain)
}

// OnApplied reports the hash after each entry to the checker.
func (l *CounterMachine) OnApplied(entries []cluster.Entry, results []any) {
	if !l.process.Alive() {
		return
	}
	for i, e := range entries {
		l.checker.applied(l.group, e.Index, results[i].(uint64), l.process.Name)
	}
}

// OnRestored implements cluster.StateMachine.
func (*CounterMachine) OnRestored() error { return nil }

// firstOwned is the first number whose entry and row have an owner. Lower numbers travel uncompressed.
const firstOwned = 1 << 62

// EntrySpans implements cluster.Compressible.
func (*CounterMachine) EntrySpans(data []byte) (spans compression.Spans) {
	if binary.BigEndian.Uint64(data) >= firstOwned {
		spans.Add(len(data), 1)
	}
	return spans
}

// RowOwners implements cluster.Compressible.
func (*CounterMachine) RowOwners(cluster.View) cluster.RowOwner {
	return func(row, _ []byte) (compression.Owner, error) {
		if bytes.Compare(row, key(firstOwned)) >= 0 {
			return 1, nil
		}
		return compression.NoOwner, nil
	}
}

// Count returns how often a replica has applied a number.
func Count(g *cluster.Group, n uint64) (int, error) {
	v, ok, err := g.View().Get(key(n))
	if err != nil || !ok {
		return 0, err
	}
	return int(v[0]), nil
}

// Chain returns a replica's hash over everything that it has applied.
func Chain(g *cluster.Group) (uint64, error) {
	v, ok, err := g.View().Get(chainKey)
	if err != nil || !ok {
		return 0, err
	}
	return binary.BigEndian.Uint64(v), nil
}

// Checker finds violations: replicas that differ at an index, two leaders in one term, acknowledged numbers that are
// lost.
type Checker struct {
	mu         sync.Mutex
	chains     map[cluster.GroupID]map[uint64]uint64 // index -> hash
	acked      map[cluster.GroupID]map[uint64]bool
	leaders    map[cluster.GroupID]map[uint64]string // term -> node
	violations []string
	Acked      int
}

// NewChecker returns a checker without any records.
func NewChecker() *Checker {
	return &Checker{chains: map[cluster.GroupID]map[uint64]uint64{}, acked: map[cluster.GroupID]map[uint64]bool{}, leaders: map[cluster.GroupID]map[uint64]string{}}
}

func (o *Checker) report(format string, args ...any) {
	if len(o.violations) < 20 {
		o.violations = append(o.violations, fmt.Sprintf(format, args...))
	}
}

func inner[V any](m map[cluster.GroupID]map[uint64]V, g cluster.GroupID) map[uint64]V {
	if m[g] == nil {
		m[g] = map[uint64]V{}
	}
	return m[g]
}

func (o *Checker) applied(g cluster.GroupID, index, chain uint64, node string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	chains := inner(o.chains, g)
	if before, ok := chains[index]; ok && before != chain {
		o.report("group %d: %s differs from the others at entry %d", g, node, index)
	}
	chains[index] = chain
}

// Ack records that a number was acknowledged.
func (o *Checker) Ack(g cluster.GroupID, n uint64) {
	o.mu.Lock()
	defer o.mu.Unlock()
	inner(o.acked, g)[n] = true
	o.Acked++
}

// Lead records that a node leads in a term.
func (o *Checker) Lead(g cluster.GroupID, term uint64, node string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	leads := inner(o.leaders, g)
	if before, ok := leads[term]; ok && before != node {
		o.report("group %d: %s and %s both led in term %d", g, before, node, term)
	}
	leads[term] = node
}

// Check compares an up-to-date replica with the acknowledged numbers.
func (o *Checker) Check(node string, g *cluster.Group) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	for n := range o.acked[g.ID()] {
		times, err := Count(g, n)
		if err != nil {
			return err
		}
		if times == 0 {
			o.report("group %d: %d was acknowledged and is gone from %s", g.ID(), n, node)
		}
	}
	return nil
}

// Violations returns the violations found so far, up to 20.
func (o *Checker) Violations() []string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.violations
}
