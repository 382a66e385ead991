package partitionstate

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/reference"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// NewestUnindexed returns when the newest event was accepted, in unix ms, that a search by reference may miss because
// the event's type did not have its present fields yet. It returns 0 if there is none. Of the search's other
// conditions, it applies Tenant, Type, Since and Until.
func (s *Search) NewestUnindexed(r state.Reader) (at int64, err error) {
	c := searchCursor{Search: s, r: r}
	if err := c.bounds(0); err != nil {
		return 0, err
	}

	err = c.eachUnindexedBlock(func(_ uint64, events []*relay.Event) (bool, error) {
		if len(events) > 0 {
			at = events[len(events)-1].AcceptedAt
		}
		return len(events) == 0, nil
	})
	return at, err
}

// unindexedThrough returns, for each type with references, the last sequence at which an event may be unindexed.
func (c *searchCursor) unindexedThrough() (through map[string]uint64, err error) {
	stored, err := StoredTypes(c.r, c.Tenant) // most tenants use few of the built-in types
	through = map[string]uint64{}
	for _, name := range stored {
		if len(c.Reference.Fields[name]) > 0 && (c.Type == "" || c.Type == name) && strings.HasPrefix(name, c.TypePrefix) {
			through[name] = c.top
		}
	}

	lower := keyIndexedType(c.Tenant, "")
	for key, row := range state.Rows(c.r, lower, keyIndexedType(c.Tenant+1, ""), false, decodeIndexedType, &err) {
		name := string(key[len(lower):])
		if _, ok := through[name]; ok && row.fields == reference.Fingerprint(c.Reference.Fields[name]) {
			through[name] = min(c.top, row.from-1)
		}
	}
	return through, err
}

// eachUnindexedBlock calls fn with the first sequence and the unindexed events of each block that may have any, newest
// block first, until fn returns false. Erased events are left out.
func (c *searchCursor) eachUnindexedBlock(fn func(first uint64, events []*relay.Event) (bool, error)) error {
	through, err := c.unindexedThrough()
	next := map[string]uint64{} // by type: its newest block that was not read yet
	seekBelow := func(name string, end uint64) {
		term := indexTerm{indexType, c.Tenant, name}
		block, ok, seekErr := lastBlock(c.r, term.key(0), term.key(end), end)
		err = cmp.Or(err, seekErr)
		delete(next, name)
		if ok && block >= BlockOf(c.floor) {
			next[name] = block
		}
	}
	for name, last := range through {
		if err == nil && last >= c.floor {
			seekBelow(name, BlockOf(last)+1)
		}
	}

	for err == nil && len(next) > 0 {
		block := slices.Max(slices.Collect(maps.Values(next)))
		first, last := blockSpan(block)

		var events []*relay.Event
		for e := range eventsBetween(c.r, max(first, c.floor), last+1, &err) {
			c.cost++
			if e.Tenant == c.Tenant && e.Sequence <= through[e.Type] && e.ErasedAt == 0 {
				events = append(events, e)
			}
		}
		if err != nil {
			return err
		}
		if more, err := fn(first, events); err != nil || !more {
			return err
		}

		for name, at := range next {
			if err == nil && at == block {
				seekBelow(name, block)
			}
		}
	}
	return err
}
