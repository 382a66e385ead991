package partitionstate

import (
	"context"
	"iter"
	"math"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// StoredEvent is an event without its data, and the reader of its partition.
type StoredEvent struct {
	*relay.Event
	Reader state.Reader
}

// eventSource has the events of one type, or of all types, in one partition.
type eventSource struct {
	searchCursor
	read   []*relay.Event // ascending; not yielded yet
	before uint64         // where to continue
	ended  bool
}

// NewestEvents yields a tenant's events in several partitions, the last accepted first. It skips nil readers. types
// must be distinct, and the type "" selects all. If reading fails or ctx ends, it sets *err and stops.
func NewestEvents(ctx context.Context, readers []state.Reader, tenant uint32, types []string, err *error) iter.Seq[StoredEvent] {
	return func(yield func(StoredEvent) bool) {
		var sources []*eventSource
		for _, eventType := range types {
			search := &Search{Store: tenant, Type: eventType, Until: math.MaxInt64, Budget: 256}
			for _, r := range readers {
				sources = append(sources, &eventSource{searchCursor: searchCursor{Search: search, r: r}, ended: r == nil})
			}
		}
		for {
			var newest *eventSource
			for _, s := range sources {
				if *err = s.fill(ctx); *err != nil {
					return
				}
				if len(s.read) > 0 && (newest == nil || s.next().AcceptedAt > newest.next().AcceptedAt) {
					newest = s
				}
			}
			if newest == nil || !yield(StoredEvent{newest.next(), newest.r}) {
				return
			}
			newest.read = newest.read[:len(newest.read)-1]
		}
	}
}

func (s *eventSource) next() *relay.Event { return s.read[len(s.read)-1] }

// fill reads until the source has an event, or none is left.
func (s *eventSource) fill(ctx context.Context) (err error) {
	for len(s.read) == 0 && !s.ended && err == nil {
		if err := ctx.Err(); err != nil {
			return err
		}
		s.terms, s.cost = nil, 0
		s.before, err = s.eachBlock(s.before, func(events []*relay.Event) (uint64, error) {
			s.read = slices.Concat(events, s.read)
			return 0, nil
		})
		s.ended = s.before == 0
	}
	return err
}
