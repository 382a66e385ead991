// Package statetest has what the tests of both state machines share: rows in memory, and the checks of formats.
package statetest

import (
	"bytes"
	"slices"
)

// Memory is a Batch over a map, without a disk.
type Memory struct {
	Rows  map[string][]byte
	Keys  []string // in order
	merge func(dst, a, b []byte) []byte
}

// NewMemory returns a Memory without rows. merge is for Merge, and may be nil.
func NewMemory(merge func(dst, a, b []byte) []byte) *Memory {
	return &Memory{Rows: map[string][]byte{}, merge: merge}
}

func (m *Memory) Get(key []byte) ([]byte, bool, error) {
	v, ok := m.Rows[string(key)]
	return bytes.Clone(v), ok, nil
}

func (m *Memory) Set(key, value []byte) error {
	if at, found := slices.BinarySearch(m.Keys, string(key)); !found {
		m.Keys = slices.Insert(m.Keys, at, string(key))
	}
	m.Rows[string(key)] = bytes.Clone(value)
	return nil
}

func (m *Memory) Delete(key []byte) error {
	return m.DeleteRange(key, append(bytes.Clone(key), 0))
}

func (m *Memory) DeleteRange(lower, upper []byte) error {
	from, to := m.Between(lower, upper)
	for _, k := range m.Keys[from:to] {
		delete(m.Rows, k)
	}
	m.Keys = slices.Delete(m.Keys, from, to)
	return nil
}

func (m *Memory) Merge(key, value []byte) error {
	return m.Set(key, m.merge(nil, m.Rows[string(key)], value))
}

// Between returns the range of the keys from lower up to upper, which is excluded. If upper is nil, it has no end.
func (m *Memory) Between(lower, upper []byte) (from, to int) {
	from, _ = slices.BinarySearch(m.Keys, string(lower))
	if upper == nil {
		return from, len(m.Keys)
	}
	to, _ = slices.BinarySearch(m.Keys, string(upper))
	return from, max(from, to)
}

func (m *Memory) Scan(lower, upper []byte, reverse bool, fn func(key, value []byte) bool) error {
	from, to := m.Between(lower, upper)
	keys := slices.Clone(m.Keys[from:to]) // fn may change rows
	if reverse {
		slices.Reverse(keys)
	}
	for _, k := range keys {
		if !fn([]byte(k), m.Rows[k]) {
			break
		}
	}
	return nil
}
