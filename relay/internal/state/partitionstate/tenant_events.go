package partitionstate

import (
	"math"

	"github.com/omnisales/edgerelay/relay/internal/state"
)

// StoredTypes returns the types of a tenant's stored events, sorted. It includes types that were deleted.
func StoredTypes(r state.Reader, tenant uint32) (names []string, err error) {
	const prefixBytes, suffixBytes = 6, 9 // around the name in indexTerm.key

	lower := indexTerm{indexType, tenant, ""}.key(0)
	upper := indexTerm{indexType, tenant + 1, ""}.key(0)
	for {
		key, _, err := state.FirstRow(r, lower, upper, false)
		if err != nil || key == nil {
			return names, err
		}

		name := string(key[prefixBytes : len(key)-suffixBytes])
		names = append(names, name)
		lower = indexTerm{indexType, tenant, name}.key(math.MaxUint64)
	}
}

// OfTenant returns the reach with the times of a tenant's own events, so that it reveals no event of another tenant.
func (r Reach) OfTenant(partitions []state.Reader, tenant uint32) (own Reach, err error) {
	own.Shortened = r.Shortened
	own.DataSince, err = oldestOfTenant(partitions, tenant, r.DataSince)
	if err != nil {
		return Reach{}, err
	}

	own.IDsSince, err = oldestOfTenant(partitions, tenant, r.IDsSince)
	return own, err
}

// oldestOfTenant is firstOfTenant for several partitions.
func oldestOfTenant(partitions []state.Reader, tenant uint32, since int64) (oldest int64, err error) {
	for _, r := range partitions {
		at, err := firstOfTenant(r, tenant, since)
		if err != nil {
			return 0, err
		}
		if at != 0 && (oldest == 0 || at < oldest) {
			oldest = at
		}
	}
	return oldest, nil
}

// firstOfTenant returns when a tenant's first event at or after a time was accepted, or 0 if there is none. Times are
// in unix ms.
func firstOfTenant(r state.Reader, tenant uint32, since int64) (int64, error) {
	status, err := LoadStatus(r)
	if err != nil {
		return 0, err
	}
	_, from, err := searchEventsByTime(r, since, status.Sequence+1)
	if err != nil {
		return 0, err
	}

	term := indexTerm{indexTenant, tenant, ""}
	for {
		key, _, err := state.FirstRow(r, term.key(BlockOf(from)), term.key(math.MaxUint64), false)
		if err != nil || key == nil {
			return 0, err
		}

		first, last := blockSpan(be64(key[len(key)-8:]))
		for e := range eventsBetween(r, max(first, from), last+1, &err) {
			if e.Store == tenant {
				return e.AcceptedAt, nil
			}
		}
		if err != nil {
			return 0, err
		}
		from = last + 1
	}
}
