package flows

import (
	"context"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/relay/health/concern"
)

const (
	// settleTime lets the last events of a window be committed, and pass their plugins.
	settleTime = 5 * time.Second
	// returnInterval is how often the silent flows are read.
	returnInterval = 30 * time.Second
)

// stopFinder applies the rule to each window that ends, and ends the silences of flows that have returned.
type stopFinder struct {
	Options
	started        time.Time
	returnsChecked time.Time
	judged         map[int]window // the last one of each scale
}

func newStopFinder(opt Options) *stopFinder {
	return &stopFinder{Options: opt, started: time.Now(), judged: map[int]window{}}
}

func (f *stopFinder) update(ctx context.Context, open *silences) error {
	if time.Since(f.returnsChecked) >= returnInterval {
		if err := f.endReturned(ctx, open); err != nil {
			return err
		}
		f.returnsChecked = time.Now()
	}

	for _, scale := range scales {
		end := bucketOf(open.now.Add(-settleTime)) / scale * scale
		w := window{end - scale, end}

		// A window from before this node's start may be empty because the gateway was down.
		witnessed := open.now.Sub(startOf(w.From)) <= time.Since(f.started)
		if !witnessed || f.judged[scale] == w {
			continue
		}

		if err := f.judgeWindow(ctx, open, w); err != nil {
			return err
		}
		f.judged[scale] = w
	}
	return nil
}

func (f *stopFinder) endReturned(ctx context.Context, open *silences) error {
	returned, err := f.returned(ctx, open.stopped, open.now)
	if err != nil {
		return err
	}

	for key, row := range open.stopped {
		if returned[key] || row.Kind != concern.SilenceRetired && f.isIntended(open, key) {
			open.end(row)
		}
	}
	return open.store(ctx)
}

// returned returns the silent flows that have had events lately.
func (f *stopFinder) returned(ctx context.Context, rows map[flow]concern.Silence, now time.Time) (map[flow]bool, error) {
	// The period reaches into the future, because a partition's time stays ahead after a clock was set back.
	lately := window{bucketOf(now) - hour/4, bucketOf(now) + day}
	args := countsArgs{Owners: ownersOf(rows), Periods: []window{lately}, Certain: true}
	stats, err := readStatistics(ctx, f.Partitions, args)

	returned := map[flow]bool{}
	for key, row := range rows {
		// One test event must not end the silence of a busy flow. A tenth of a quarter of an hour's events does.
		needed := min(max(1, row.Count/40), fewestEvents)
		since := max(lately.From, bucketOf(time.UnixMilli(row.Since)))
		if stats.flows[key].sum(window{since, lately.End}) >= needed {
			returned[key] = true
		}
	}
	return returned, err
}

// judgeWindow judges the flows of all tenants that have webhooks. A webhook's flow is judged only while its type goes
// on in the tenant, so a shop that stops is one silence.
func (f *stopFinder) judgeWindow(ctx context.Context, open *silences, w window) error {
	var tenants []owner
	for _, tenant := range f.Registry.Tenants() {
		tenants = append(tenants, owner{Tenant: tenant})
	}

	goesOn := map[flow]bool{}
	err := f.judgeOwners(ctx, open, w, tenants, func(key flow, counts series) bool {
		// A filter may refuse the few events of a type that has just stopped or returned.
		_, silent := open.stopped[key]
		if !silent && counts.sum(w) >= fewestEvents && counts.sum(w.back(w.length())) > 0 {
			goesOn[key] = true
		}

		// A type that nobody wants may stop.
		_, unmatched := open.unmatched[key]
		return !unmatched || len(f.Registry.Match(nil, key.Tenant, key.eventType, nil, "")) > 0
	})
	if err != nil {
		return err
	}

	var webhooks []owner
	for _, o := range ownersOf(goesOn) {
		for _, own := range f.Registry.OfCustomer(o.Tenant, "", 0, math.MaxInt) {
			if !own.Stopped() { // otherwise it needs attention already
				webhooks = append(webhooks, owner{o.Tenant, own.Ordinal})
			}
		}
	}

	err = f.judgeOwners(ctx, open, w, webhooks, func(key flow, _ series) bool {
		key.Webhook = 0
		return goesOn[key]
	})
	if err != nil {
		return err
	}
	return open.store(ctx)
}

// judgeOwners calls visit for each flow of some owners, and judges the flow if visit returns true.
func (f *stopFinder) judgeOwners(
	ctx context.Context, open *silences, w window, owners []owner, visit func(flow, series) bool,
) error {
	for some := range slices.Chunk(owners, ownersPerQuery) {
		args := countsArgs{Owners: some, Periods: []window{w.recent(), w.back(week)}}
		stats, err := readStatistics(ctx, f.Partitions, args)
		if err != nil {
			return err
		}

		maps.DeleteFunc(stats.flows, func(key flow, counts series) bool {
			return !visit(key, counts) || !counts.suspect(w) || open.stopped[key].Kind == concern.SilenceStopped
		})
		if err := f.judgeSuspects(ctx, open, w, stats.flows); err != nil {
			return err
		}
	}
	return nil
}

func (f *stopFinder) judgeSuspects(ctx context.Context, open *silences, w window, suspects map[flow]series) error {
	maps.DeleteFunc(suspects, func(key flow, _ series) bool { return f.isIntended(open, key) })

	args := countsArgs{Owners: ownersOf(suspects), Periods: append(w.earlierDays(), w.beforeRecent())}
	earlier, err := readStatistics(ctx, f.Partitions, args)
	if err != nil {
		return err
	}

	found := map[flow]concern.Silence{}
	for key, counts := range suspects {
		maps.Copy(counts, earlier.flows[key])
		kind, level := counts.judge(w, earlier.firstKept)
		if kind == concern.SilenceYoung && f.changedSince(key.Webhook, startOf(w.recent().From)) {
			kind = concern.SilenceStopped // its type goes on, so the change is a likelier cause than closing time
		}

		if kind != "" && kind != open.stopped[key].Kind {
			found[key] = concern.Silence{
				Kind:    kind,
				Tenant:  key.Tenant,
				Webhook: key.Webhook,
				Type:    key.eventType,
				Since:   startOf(counts.silentSince(w)).UnixMilli(),
				Count:   level * hour / w.length(),
			}
		}
	}

	// A new leader may judge a window long after its end.
	returned, err := f.returned(ctx, found, startOf(w.End))
	if err != nil {
		return err
	}

	for key, row := range found {
		if !returned[key] {
			open.put(row)
		}
	}
	return nil
}

func ownersOf[V any](flows map[flow]V) []owner {
	owners := map[owner]bool{}
	for key := range flows {
		owners[key.owner] = true
	}
	return slices.Collect(maps.Keys(owners))
}
