package partitionstate

import (
	"math"

	"github.com/omnisales/edgerelay/relay"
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

// FirstOfTenant returns when a tenant's first event at or after a time was accepted, or 0 if there is none. Times are
// in unix ms.
func FirstOfTenant(r state.Reader, tenant uint32, since int64) (int64, error) {
	return firstWithTerm(r, indexTerm{indexTenant, tenant, ""}, since, func(e *relay.Event) bool {
		return e.Tenant == tenant
	})
}

// FirstOfWebhook is like FirstOfTenant, for the events that matched a webhook.
func FirstOfWebhook(r state.Reader, webhook uint32, since int64) (int64, error) {
	return firstWithTerm(r, indexTerm{indexWebhook, webhook, ""}, since, func(e *relay.Event) bool {
		return e.HasTarget(webhook)
	})
}

func firstWithTerm(r state.Reader, term indexTerm, since int64, has func(*relay.Event) bool) (int64, error) {
	from, err := FirstEventSince(r, since)
	if err != nil {
		return 0, err
	}

	for {
		key, _, err := state.FirstRow(r, term.key(BlockOf(from)), term.key(math.MaxUint64), false)
		if err != nil || key == nil {
			return 0, err
		}

		first, last := blockSpan(be64(key[len(key)-8:]))
		for e := range eventsBetween(r, max(first, from), last+1, &err) {
			if has(e) {
				return e.AcceptedAt, nil
			}
		}
		if err != nil {
			return 0, err
		}
		from = last + 1
	}
}
