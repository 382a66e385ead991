package flows

import (
	"cmp"
	"context"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
)

const (
	// unconnectedEvents is more than the test events of someone who is still setting up a shop.
	unconnectedEvents = 20
	// maxTypes bounds the memory of a tenant, because the senders of inbound endpoints choose their types.
	maxTypes = 2 * relay.MaxEventTypes
	// correctedAfter is how long all events of a type must match before its publisher counts as corrected.
	correctedAfter = 10 * time.Minute
	// recountAfter is how often a slowly growing count is stored.
	recountAfter = 10 * time.Minute
)

// unmatchedFinder follows the new events of all partitions, and reports those that match no subscription.
type unmatchedFinder struct {
	Options
	after   map[int]uint64
	tenants map[uint32]*tenantTypes
}

// tenantTypes has the event types of a tenant that this leader has seen.
type tenantTypes struct {
	byName    map[string]matches
	hasStored bool // the types of all stored events were added
}

func (t *tenantTypes) add(name string, m matches) {
	if old, known := t.byName[name]; known || len(t.byName) < maxTypes {
		t.byName[name] = old.plus(m)
	}
}

func newUnmatchedFinder(opt Options) *unmatchedFinder {
	return &unmatchedFinder{Options: opt, after: map[int]uint64{}, tenants: map[uint32]*tenantTypes{}}
}

func (f *unmatchedFinder) typesOf(tenant uint32) *tenantTypes {
	if f.tenants[tenant] == nil {
		f.tenants[tenant] = &tenantTypes{byName: map[string]matches{}}
	}
	return f.tenants[tenant]
}

func (f *unmatchedFinder) update(ctx context.Context, open *silences) error {
	if err := f.readNewEvents(ctx, open.now); err != nil {
		return err
	}

	for tenant := range f.tenants {
		if err := f.report(ctx, open, tenant); err != nil {
			return err
		}
	}

	for _, row := range open.unmatched {
		ended, err := f.hasEnded(ctx, open, row)
		if err != nil {
			return err
		}
		if ended {
			open.end(row)
		}
	}
	return open.store(ctx)
}

func (f *unmatchedFinder) readNewEvents(ctx context.Context, now time.Time) error {
	args := matchesArgs{After: f.after, Since: now.Add(-unwantedFor).UnixMilli()}
	results, err := matchesQuery.Complete(ctx, f.Partitions, args)
	if err != nil {
		return err
	}

	f.after = map[int]uint64{}
	for _, part := range results.Parts {
		f.after[part.Partition] = part.Value.Newest
		for tenant, byType := range part.Value.ByTenant {
			for name, m := range byType {
				f.typesOf(tenant).add(name, m)
			}
		}
	}
	return nil
}

// report opens and updates the silences of a tenant.
func (f *unmatchedFinder) report(ctx context.Context, open *silences, tenant uint32) error {
	unwanted := f.dropResolved(tenant, open.now)
	if len(unwanted) == 0 {
		return nil
	}

	if deleted, err := metastate.TenantDeleted(f.Metadata.View(), tenant); err != nil || deleted {
		delete(f.tenants, tenant)
		return err
	}

	byPattern := map[string]matches{}
	for name, m := range unwanted {
		byPattern[patternOf(name)] = byPattern[patternOf(name)].plus(m)
	}

	for pattern, m := range byPattern {
		unconnected, err := f.isUnconnected(ctx, tenant, pattern)
		if err != nil {
			return err
		}
		if unconnected && m.Unmatched >= unconnectedEvents {
			count(open, concern.Silence{Kind: concern.SilenceUnconnected, Tenant: tenant, Type: pattern}, m)
		}
	}

	for name, m := range unwanted {
		if !endpointReported(open, tenant, name) {
			count(open, concern.Silence{Kind: concern.SilenceUnwanted, Tenant: tenant, Type: name}, m)
		}
	}
	return nil
}

// dropResolved forgets a tenant's unmatched events that no longer matter, and returns the others by type.
func (f *unmatchedFinder) dropResolved(tenant uint32, now time.Time) map[string]matches {
	unwanted := map[string]matches{}
	types := f.typesOf(tenant).byName
	for name, m := range types {
		if m.Unmatched == 0 {
			continue
		}

		old := now.Sub(time.UnixMilli(m.Last)) > unwantedFor
		corrected := m.LastMatched-m.Last > correctedAfter.Milliseconds()
		upToCustomer := m.Customer != "" && m.LastMatched != 0 // not every customer has a webhook
		if old || corrected || upToCustomer || f.subscribed(tenant, name, m) {
			types[name] = matches{LastMatched: max(m.LastMatched, m.Last)}
		} else {
			unwanted[name] = m
		}
	}
	return unwanted
}

// subscribed reports whether an event with the labels of m would match a subscription now.
func (f *unmatchedFinder) subscribed(tenant uint32, eventType string, m matches) bool {
	return len(f.Registry.Match(nil, tenant, eventType, m.Channels, m.Customer)) > 0
}

// isUnconnected reports whether a pattern is that of an inbound endpoint, and no webhook subscribes to any of its
// types. All stored events count, because the only wanted type may be rare.
func (f *unmatchedFinder) isUnconnected(ctx context.Context, tenant uint32, pattern string) (bool, error) {
	if f.Metadata.Inbound.ByName(tenant, strings.TrimSuffix(pattern, ".*")) == nil {
		return false, nil
	}

	types := f.typesOf(tenant)
	if !types.hasStored {
		stored, err := typesQuery.Complete(ctx, f.Partitions, tenant)
		if err != nil {
			return false, err
		}

		for names := range stored.Values {
			for _, name := range names {
				types.add(name, matches{})
			}
		}
		types.hasStored = true
	}

	for name := range types.byName {
		if patternOf(name) == pattern && f.subscribed(tenant, name, matches{}) {
			return false, nil
		}
	}
	return len(types.byName) < maxTypes, nil
}

func (f *unmatchedFinder) hasEnded(ctx context.Context, open *silences, row concern.Silence) (bool, error) {
	if row.Kind == concern.SilenceUnconnected {
		unconnected, err := f.isUnconnected(ctx, row.Tenant, row.Type)
		return !unconnected, err
	}

	// A dismissed notice ends only when all events of the type match. Otherwise a rare channel would open it again.
	m := f.typesOf(row.Tenant).byName[row.Type]
	obsolete := m.Unmatched == 0 && m.LastMatched != 0 || endpointReported(open, row.Tenant, row.Type)
	return obsolete && !row.Dismissed || f.subscribed(row.Tenant, row.Type, matches{}), nil
}

// patternOf returns the pattern of the inbound endpoint that a type would belong to.
func patternOf(eventType string) string {
	name, _, _ := strings.Cut(eventType, ".")
	return name + ".*"
}

func endpointReported(open *silences, tenant uint32, eventType string) bool {
	_, ok := open.unmatched[flow{owner{Tenant: tenant}, patternOf(eventType)}]
	return ok
}

// count opens a silence with the events of m. It updates an open one in its first minute, and then only now and then.
func count(open *silences, row concern.Silence, m matches) {
	stored := open.tableOf(row)[flowOf(row)]
	row.Since = cmp.Or(stored.Since, m.First)
	row.Count = max(stored.Count, m.Unmatched) // a new leader has seen fewer
	row.Last = m.Last
	row.Dismissed = stored.Dismissed

	isNew := row.Last-row.Since < time.Minute.Milliseconds()
	outdated := row.Count >= 2*stored.Count || row.Last-stored.Last >= recountAfter.Milliseconds()
	if row != stored && (isNew || outdated) {
		open.put(row)
	}
}
