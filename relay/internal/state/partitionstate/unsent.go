package partitionstate

import (
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// EachHeader calls fn for the events from first to last that have not expired, without their data.
func EachHeader(r state.Reader, first, last uint64, fn func(*relay.Event) error) error {
	status, err := LoadStatus(r)
	first = max(first, status.ExpiredThrough+1)
	if err != nil || first > last {
		return err
	}

	for e := range eventsBetween(r, first, last+1, &err) {
		if err := fn(e); err != nil {
			return err
		}
	}
	return err
}

// FirstEventSince returns the sequence of the first event from a time on (unix ms), or that of the next new event.
func FirstEventSince(r state.Reader, at int64) (uint64, error) {
	status, err := LoadStatus(r)
	if err != nil {
		return 0, err
	}

	return FirstAcceptedSince(r, at, status.Sequence)
}
