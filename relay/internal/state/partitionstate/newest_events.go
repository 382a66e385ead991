package partitionstate

import (
	"context"
	"iter"
	"math"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// eventSource has the events of one type, or of all types, in one partition.
type eventSource struct {
	searchCursor
	read   []*relay.Event // ascending; not yielded yet
	before uint64         // where to continue
	ended  bool
}

// NewestEvents yields a tenant's events without their data, the last accepted first. types must be distinct, and the
// type "" selects all. If reading fails or ctx ends, it sets *err and stops.
func NewestEvents(ctx context.Context, r state.Reader, tenant uint32, types []string, err *error) iter.Seq[*relay.Event] {
	return func(yield func(*relay.Event) bool) {
		var sources []*eventSource
		for _, eventType := range types {
			search := &Search{Tenant: tenant, Type: eventType, Until: math.MaxInt64, Budget: 256}
			sources = append(sources, &eventSource{searchCursor: searchCursor{Search: search, r: r}})
		}
		for {
			var newest *eventSource
			for _, s := range sources {
				if *err = s.fill(ctx); *err != nil {
					return
				}
				if len(s.read) > 0 && (newest == nil || s.next().Sequence > newest.next().Sequence) {
					newest = s
				}
			}
			if newest == nil || !yield(newest.next()) {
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
