package partitionstate

import (
	"cmp"
	"encoding/binary"

	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// Totals has a tenant's statistics of a time range.
type Totals struct {
	Since   int64              // unix ms; events and attempts before it are missing
	Steps   map[int64]Counters // by their start, unix ms; CountEvents has no type here
	ByEvent map[string]int64   // events by their type
	// Pending is the number of deliveries that are pending now, and PendingAtEnd the number at the end of the range.
	// Both are incomplete with NoBacklog.
	Pending, PendingAtEnd int64
	NoBacklog             bool // a partition has events, and keeps no totals yet
}

// NewTotals returns the totals of no partition.
func NewTotals() *Totals { return &Totals{Steps: map[int64]Counters{}, ByEvent: map[string]int64{}} }

// Add adds the totals of another partition.
func (t *Totals) Add(other *Totals) {
	t.Since, t.NoBacklog = max(t.Since, other.Since), t.NoBacklog || other.NoBacklog
	t.Pending, t.PendingAtEnd = t.Pending+other.Pending, t.PendingAtEnd+other.PendingAtEnd
	for start, c := range other.Steps {
		t.step(start).Add(c)
	}
	for name, n := range other.ByEvent {
		t.ByEvent[name] += n
	}
}

func (t *Totals) step(start int64) Counters {
	if t.Steps[start] == nil {
		t.Steps[start] = Counters{}
	}
	return t.Steps[start]
}

// ReadTotals returns the totals of a tenant, or of AllTenants, from the buckets in [from, to] (unix ms). step is a
// multiple of StatsBucketMS.
func ReadTotals(r state.Reader, tenant uint32, from, to, step int64) (*Totals, error) {
	start, err := LoadTotalsStart(r)
	status, statusErr := LoadStatus(r)
	if err = cmp.Or(err, statusErr); err != nil {
		return nil, err
	}
	s := totalsSum{Totals: NewTotals(), types: map[string]*int64{}}
	s.Since, s.NoBacklog = start.Since, !start.Started && start.Since > 0
	owners := []uint32{tenant}
	if tenant == AllTenants {
		owners = append(owners, relay.DefaultTenant.Ordinal)
	}
	for _, owner := range owners {
		next := bucketOf(from)
		read := func(rows resolution, upper []byte) {
			for k, v := range state.Scan(r, rows.key(nil, owner, next), upper, false, &err) {
				switch bucket := be32(k[5:]); {
				case bucket == backlogBucket:
					n := backlogIn(v)
					s.Pending, s.PendingAtEnd = s.Pending+n, s.PendingAtEnd+n
				case bucket > bucketOf(to):
					s.PendingAtEnd -= backlogIn(v)
				default:
					at := int64(bucket) * StatsBucketMS
					err = cmp.Or(err, s.add(at-at%step, v))
				}
			}
		}
		// readHours reads the whole hours between two buckets, and the unread buckets before them.
		readHours := func(first, end uint32) {
			if first, end = byHour.first(first+byHour.buckets-1), byHour.first(end); first < end {
				read(byBucket, byBucket.key(nil, owner, first))
				next = first
				read(byHour, byHour.key(nil, owner, end))
				next = end
			}
		}
		if step%hourMS == 0 {
			readHours(next, bucketOf(min(to, status.Stamp)))
		}
		readHours(max(next, bucketOf(to)+1), bucketOf(status.Stamp))
		// The backlog and its latest changes are in one scan, so they are of the same moment.
		read(byBucket, append(byBucket.key(nil, owner, backlogBucket), 0))
	}
	s.endStep()
	for name, n := range s.types {
		s.ByEvent[name] = *n
	}
	return s.Totals, err
}

// backlogIn returns CountBacklog of an encoded bucket.
func backlogIn(bucket []byte) int64 {
	for key, n, rest, ok := splitCounter(bucket); ok; key, n, rest, ok = splitCounter(rest) {
		if key[0] == CountBacklog {
			return n
		}
	}
	return 0
}

// totalsSum adds up buckets. A week has millions of counters, so the frequent kinds bypass Counters.
type totalsSum struct {
	*Totals
	types map[string]*int64
	// The step that is being added up:
	start   int64
	events  int64
	latency [512]int64 // by histogram bucket
}

func (s *totalsSum) add(start int64, b []byte) error {
	if start != s.start {
		s.endStep()
		s.start = start
	}
	step := s.step(start)
	for len(b) > 0 {
		key, n, rest, ok := splitCounter(b)
		if !ok {
			return codec.ErrMalformed
		}
		switch arg := binary.BigEndian.Uint32(key[1:]); {
		case key[0] == CountLatency && int(arg) < len(s.latency):
			s.latency[arg] += n
		case key[0] == CountEvents:
			sum := s.types[string(typeOf(key))]
			if sum == nil {
				sum = new(int64)
				s.types[string(typeOf(key))] = sum
			}
			*sum, s.events = *sum+n, s.events+n
		default:
			step[Counter{Kind: key[0], Arg: arg}] += n
		}
		b = rest
	}
	return nil
}

func (s *totalsSum) endStep() {
	step := s.Steps[s.start]
	if step == nil {
		return
	}
	step[Counter{Kind: CountEvents}] += s.events
	for bucket, n := range &s.latency {
		if n != 0 {
			step[Counter{Kind: CountLatency, Arg: uint32(bucket)}] += n
		}
	}
	s.events, s.latency = 0, [512]int64{}
}
