package partitionstate

import (
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// Reach says how far back the stored events reach without gaps. Older events may be stored for their pending or failed
// deliveries. Times are in unix ms, and 0 if there are no events.
type Reach struct {
	DataSince int64 // events accepted since then have their data
	IDsSince  int64 // events accepted since then are listed, and their duplicates are recognized
	Shortened bool  // the size limit has deleted data that is within the retention
}

// Horizons is the Reach of some partitions, in a form that can be added up.
type Horizons struct{ Data, IDs horizon }

// LoadHorizons returns the horizons of a partition.
func LoadHorizons(r state.Reader) (h Horizons, err error) {
	s, err := LoadStatus(r)
	if err == nil {
		h.Data, err = loadHorizon(r, &s, s.Deleted().Bodies)
	}
	if err == nil {
		h.IDs, err = loadHorizon(r, &s, s.Deleted().Events)
	}
	return h, err
}

// Add adds the horizons of another partition.
func (h *Horizons) Add(other Horizons) {
	h.Data.add(other.Data)
	h.IDs.add(other.IDs)
}

// Reach returns the reach of the partitions together.
func (h *Horizons) Reach() Reach {
	return Reach{DataSince: h.Data.since(), IDsSince: h.IDs.since(), Shortened: h.Data.Evicted != 0}
}

// horizon finds the time since which all partitions are complete.
type horizon struct {
	Oldest  int64 // the oldest event of any partition
	Evicted int64 // the latest time up to which a partition has deleted early
}

func (h *horizon) since() int64 { return max(h.Oldest, h.Evicted) }

func (h *horizon) add(other horizon) {
	h.Oldest = relay.Earliest(h.Oldest, other.Oldest)
	h.Evicted = max(h.Evicted, other.Evicted)
}

func loadHorizon(r state.Reader, s *Status, deletedThrough uint64) (h horizon, err error) {
	h.Oldest, _, err = AcceptedAfter(r, deletedThrough)
	if err != nil || deletedThrough <= s.ExpiredThrough {
		return h, err
	}

	h.Evicted = s.NewestEvicted
	withoutData, err := LoadHeader(r, deletedThrough)
	if withoutData != nil {
		h.Evicted = max(h.Evicted, withoutData.AcceptedAt)
	}
	return h, err
}

// AcceptedAfter returns when the first stored event after a sequence was accepted, in unix ms.
func AcceptedAfter(r state.Reader, sequence uint64) (at int64, found bool, err error) {
	events, err := headersAfter(r, sequence, 1)
	if err != nil || len(events) == 0 {
		return 0, false, err
	}
	return events[0].AcceptedAt, true, nil
}

// FirstAcceptedSince returns the first stored event up to last that was accepted at or after a time, or last+1.
func FirstAcceptedSince(r state.Reader, at int64, last uint64) (sequence uint64, err error) {
	_, sequence, err = searchEventsByTime(r, at, last+1)
	return sequence, err
}

// Marks say how far the oldest rows of a partition are deleted. Events with a pending or failed delivery are exempt.
type Marks struct {
	Details uint64 // details of attempts below this log index
	Bodies  uint64 // the data of events up to this sequence; never below Events
	Events  uint64 // whole events up to this sequence
}

// Deleted returns how far rows were deleted, by age or for space.
func (s *Status) Deleted() Marks {
	events := max(s.ExpiredThrough, s.EvictedThrough)
	return Marks{Details: s.DetailsFrom, Bodies: max(s.BodiesEvictedThrough, events), Events: events}
}
