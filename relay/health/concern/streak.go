package concern

// LastingStreak is how many errors in a row show a fault, and not one odd event.
const LastingStreak = 3

// Streak counts errors in a row. Nodes exchange it as JSON.
type Streak struct {
	N           int
	First, Last int64 // unix ms
	// Of attempts: how the last one failed, without quotes of event data, and whether a delivery has failed for good.
	StatusCode int    `json:",omitempty"`
	Error      string `json:",omitempty"`
	Dead       bool   `json:",omitempty"`
	Retries    int    `json:",omitempty"` // how many of N were not the first attempt of their delivery
	// Of a filter: the last event. Of a filter or a plugin: the webhook's version then.
	EventID string `json:",omitempty"`
	Version uint64 `json:",omitempty"`
}

// Add adds other errors. Those of an older version of the webhook are dropped.
func (s *Streak) Add(other Streak) {
	switch {
	case other.N == 0 || other.Version < s.Version:
	case s.N == 0 || other.Version > s.Version:
		*s = other
	default:
		sum := *s
		if other.Last >= s.Last {
			sum = other
		}

		sum.N = s.N + other.N
		sum.Retries = s.Retries + other.Retries
		sum.First = min(s.First, other.First)
		sum.Dead = s.Dead || other.Dead
		*s = sum
	}
}

// Lasts reports whether the streak shows a fault. One error is enough if nothing has worked before. Otherwise retries
// don't count, because a few bad events fail every time.
func (s Streak) Lasts(workedBefore bool) bool {
	if workedBefore {
		return s.N-s.Retries >= LastingStreak
	}
	return s.N > 0
}

// After returns the part of the streak that follows a success in another partition. Its N may be too high.
func (s Streak) After(success int64) Streak {
	if s.Last < success {
		return Streak{}
	}
	if s.First < success {
		s.First = s.Last
	}
	return s
}

// Streaks is what has gone wrong for a webhook since its last success.
type Streaks struct {
	Attempts, Filter Streak `json:",omitzero"`
	SucceededAt      int64  `json:"-"` // start of the last successful attempt, unix ms; 0: none is known
	Leaderless       bool   `json:"-"` // it has pending deliveries in a partition without a leader
}
