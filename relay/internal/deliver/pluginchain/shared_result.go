package pluginchain

import (
	"bytes"
	"slices"
	"sync/atomic"

	"github.com/omnisales/edgerelay/relay"
)

// SharedResult keeps the first result for an event that does not depend on the webhook. The event's other deliveries
// with the same chain reuse it. The zero value keeps nothing. All methods may be called with or without locks.
type SharedResult struct {
	// Size counts the bytes of all bodies that are kept, for the limit of memory.
	Size *atomic.Int64
	kept atomic.Pointer[keptResult]
}

type keptResult struct {
	chain  []relay.ResolvedPlugin
	result *relay.ChainResult
}

// released replaces a result that is no longer needed. No other one is kept afterwards.
var released = &keptResult{result: &relay.ChainResult{}}

// find returns the result if it was made by the same chain.
func (s *SharedResult) find(chain []relay.ResolvedPlugin) *relay.ChainResult {
	kept := s.kept.Load()
	same := func(a, b relay.ResolvedPlugin) bool {
		return a.Plugin == b.Plugin && a.Use.OnError == b.Use.OnError && bytes.Equal(a.Use.Config, b.Use.Config)
	}
	if kept == nil || kept == released || !slices.EqualFunc(kept.chain, chain, same) {
		return nil
	}
	return kept.result
}

// offer keeps a result if it can be reused and none is kept yet. It returns the kept copy, or nil. The memory that the
// result refers to must not change any more then.
func (s *SharedResult) offer(chain []relay.ResolvedPlugin, r *relay.ChainResult) *relay.ChainResult {
	if s.Size == nil || !r.Reusable || s.kept.Load() != nil {
		return nil
	}
	result := *r
	s.Size.Add(int64(len(r.Body)))
	if !s.kept.CompareAndSwap(nil, &keptResult{chain, &result}) {
		s.Size.Add(-int64(len(r.Body)))
		return nil
	}
	return &result
}

// Release forgets the result.
func (s *SharedResult) Release() {
	if s.Size == nil {
		return
	}
	if kept := s.kept.Swap(released); kept != nil {
		s.Size.Add(-int64(len(kept.result.Body)))
	}
}
