package partitionstate

import (
	"encoding/binary"
	"math"

	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// Totals are the statistics of all webhooks of a tenant together. DESIGN.md explains their rows.

const (
	// AllTenants stands for a tenant in ReadTotals. Its own rows have the sum of all tenants except the default one.
	AllTenants = math.MaxUint32
	// backlogBucket is the bucket of a tenant's last row, which has the number of deliveries that are pending now.
	backlogBucket = math.MaxUint32
	// maxCachedTenants bounds FSM.tenants.
	maxCachedTenants = 1 << 16
)

// resolution is a table of totals, whose rows each cover a number of buckets.
type resolution struct {
	table   byte
	buckets uint32
}

var (
	byBucket    = resolution{tableTotals, 1}
	byHour      = resolution{tableHourlyTotals, hourMS / StatsBucketMS}
	resolutions = []resolution{byBucket, byHour}
)

// first returns the first bucket of the row that covers a bucket.
func (r resolution) first(bucket uint32) uint32 { return bucket - bucket%r.buckets }

// key appends the key of the row that covers a bucket.
func (r resolution) key(b []byte, tenant, bucket uint32) []byte {
	return binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(append(b, r.table), tenant), r.first(bucket))
}

// StartTotals makes a partition keep totals. Partitions from before format 8 have none until then.
type StartTotals struct{ Stamp int64 }

// Encode writes the command.
func (s *StartTotals) Encode() []byte { return state.StampedCommand(kindStartTotals, s.Stamp, 0) }

func readStartTotals(d *codec.Reader) *StartTotals { return &StartTotals{Stamp: d.Sint()} }

// TotalsStart tells which time a partition's totals cover.
type TotalsStart struct {
	Started bool
	Since   int64 // unix ms; nothing is missing from then on
}

// LoadTotalsStart returns which time a partition's totals cover.
func LoadTotalsStart(r state.Reader) (TotalsStart, error) {
	start, ok, err := state.Load(r, []byte{tableTotalsStart}, func(v []byte) (TotalsStart, error) {
		d := codec.NewRow(v)
		start := TotalsStart{true, d.Sint()}
		return start, d.End()
	})
	if ok || err != nil {
		return start, err
	}
	status, err := LoadStatus(r)
	return notStarted(&status), err
}

// notStarted returns the start of a partition without totals. Nothing has happened there after its last entry.
func notStarted(status *Status) TotalsStart {
	if status.Sequence == 0 {
		return TotalsStart{}
	}
	return TotalsStart{Since: status.Stamp + 1}
}

func (a *applier) setTotalsSince(since int64) {
	a.fsm.totals = TotalsStart{true, since}
	a.set([]byte{tableTotalsStart}, binary.AppendVarint([]byte{0}, since))
}

// startTotals counts the deliveries that are pending, so that the backlog is right from the start.
func (a *applier) startTotals(c *StartTotals) {
	if a.fsm.totals.Started {
		return
	}
	a.setTotalsSince(notStarted(&a.fsm.status).Since)
	a.advance(max(c.Stamp, a.fsm.totals.Since))
	a.setErr(eachUnfinished(a, func(sequence uint64, webhook uint32, failed bool) {
		if !failed {
			a.tally.totals.of(bucketKey{a.tenantOf(sequence, webhook), backlogBucket}).add(Counter{Kind: CountBacklog}, 1)
		}
	}))
}

// tenantOf returns the tenant of a delivery. Outcomes don't name it, so it is read from the event, once per webhook.
func (a *applier) tenantOf(sequence uint64, webhook uint32) uint32 {
	tenant, known := a.fsm.tenants[webhook]
	if known || !a.fsm.totals.Started {
		return tenant
	}
	if v, ok := a.get(state.KeyByNumber(tableEvent, sequence)); ok {
		d := codec.NewReader(v)
		_, tenant = readHeaderStart(&d)
		if len(a.fsm.tenants) >= maxCachedTenants {
			clear(a.fsm.tenants)
		}
		a.fsm.tenants[webhook] = tenant
	}
	return tenant
}

// countTotal adds n to a counter of a tenant. A delivery of an event from before the totals is left out, because its
// creation is not in them.
func (a *applier) countTotal(tenant uint32, at int64, c Counter, n int64) {
	if start := a.fsm.totals; start.Started && at >= start.Since {
		a.tally.totals.of(bucketKey{tenant, bucketOf(min(at, a.fsm.status.Stamp))}).add(c, n)
	}
}

// countBacklog notes that n more of a tenant's deliveries are pending from now on.
func (a *applier) countBacklog(tenant uint32, n int64) {
	if a.fsm.totals.Started {
		a.tally.totals.of(bucketKey{tenant, bucketOf(a.fsm.status.Stamp)}).add(Counter{Kind: CountBacklog}, n)
	}
}

// flushTotals writes the changes of the totals, and the rows that follow from them.
func (a *applier) flushTotals() {
	t := &a.tally.totals
	for _, b := range t.used { // only those that exist now
		if n := b.counters.get(Counter{Kind: CountBacklog}); n != 0 && b.key.bucket != backlogBucket {
			t.of(bucketKey{b.key.owner, backlogBucket}).add(Counter{Kind: CountBacklog}, n)
		}
	}
	for _, b := range t.used {
		if b.key.owner != relay.DefaultTenant.Ordinal {
			all := t.of(bucketKey{AllTenants, b.key.bucket})
			for _, c := range b.counters {
				all.add(c.Counter, c.n)
			}
		}
	}
	for k, value := range a.tally.encoded(t) {
		a.setErr(a.Merge(byBucket.key(a.tally.key[:0], k.owner, k.bucket), value))
		if k.bucket != backlogBucket {
			a.setErr(a.Merge(byHour.key(a.tally.key[:0], k.owner, k.bucket), value))
		}
	}
}

// tenantsWithTotals returns the tenants that have rows, with AllTenants.
func (a *applier) tenantsWithTotals() []uint32 {
	tenants, err := readTenantsWithTotals(a)
	a.setErr(err)
	return tenants
}

func readTenantsWithTotals(r state.Reader) (tenants []uint32, err error) {
	for lower := []byte{tableTotals}; ; {
		k, _, err := state.FirstRow(r, lower, []byte{tableTotals + 1}, false)
		if err != nil || k == nil {
			return tenants, err
		}
		tenants = append(tenants, be32(k[1:]))
		lower = append(byBucket.key(nil, be32(k[1:]), backlogBucket), 0)
	}
}

// PendingByTenant returns the number of pending deliveries of each tenant that has some. It takes two seeks per tenant.
// The result is empty if the partition keeps no totals yet.
func PendingByTenant(r state.Reader) (map[uint32]int, error) {
	tenants, err := readTenantsWithTotals(r)
	if err != nil {
		return nil, err
	}

	pending := map[uint32]int{}
	for _, tenant := range tenants {
		row, _, err := r.Get(byBucket.key(nil, tenant, backlogBucket))
		if err != nil {
			return nil, err
		}
		if n := backlogIn(row); n > 0 && tenant != AllTenants {
			pending[tenant] = int(n)
		}
	}
	return pending, nil
}

// expireTotals deletes the totals before a day.
func (a *applier) expireTotals(day uint32) {
	since := min(int64(day)*dayMS, a.fsm.status.Stamp)
	if !a.fsm.totals.Started || since <= a.fsm.totals.Since {
		return
	}
	a.setTotalsSince(since)
	for _, tenant := range a.tenantsWithTotals() {
		for _, r := range resolutions {
			a.deleteRange(r.key(nil, tenant, 0), r.key(nil, tenant, bucketOf(since)))
		}
	}
}

// correctTotals adds the totals of future buckets to the present one.
func (a *applier) correctTotals(now int64) {
	if a.fsm.totals.Started && a.fsm.totals.Since > now {
		a.setTotalsSince(now + 1) // events from before the totals may have the time now
	}
	for _, tenant := range a.tenantsWithTotals() {
		for _, r := range resolutions {
			var sum []byte
			lower, upper := r.key(nil, tenant, bucketOf(now)+r.buckets), r.key(nil, tenant, backlogBucket)
			for _, v := range state.Scan(a, lower, upper, false, &a.err) {
				sum = MergeCounters(nil, sum, v)
			}
			if len(sum) > 0 {
				a.deleteRange(lower, upper)
				a.setErr(a.Merge(r.key(nil, tenant, bucketOf(now)), sum))
			}
		}
	}
}
