package counts

import (
	"math/big"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// chunkCount has the unsent events of one webhook in a chunk.
type chunkCount struct {
	relay.Unsent
	events big.Int // a bit for each event, at its place in the chunk
}

// audience is a tenant's own webhooks, or those of one of its customers.
type audience struct {
	tenant   uint32
	customer string
}

// countChunk replaces the counts of the marked webhooks in a chunk.
func (c *Counts) countChunk(r state.Reader, chunk uint64, marked map[uint32]bool) error {
	before := c.unsent.chunks[chunk]
	if marked[0] {
		for webhook := range before {
			marked[webhook] = true
		}
		delete(marked, 0)
	}

	counts, err := c.readChunk(r, chunk, marked)
	if err != nil {
		return err
	}

	for webhook, n := range before {
		if !marked[webhook] {
			counts[webhook] = n
		} else if err := c.unsent.findDeleted(r, chunk, webhook, n, counts[webhook]); err != nil {
			return err
		}
	}

	c.unsent.chunks[chunk] = counts
	if len(counts) == 0 {
		delete(c.unsent.chunks, chunk)
	}
	return nil
}

// readChunk returns the counts of those marked webhooks that have unsent events in a chunk.
func (c *Counts) readChunk(r state.Reader, chunk uint64, marked map[uint32]bool) (map[uint32]*chunkCount, error) {
	end := (chunk+1)*chunkEvents - 1
	last, err := partitionstate.LoadHeader(r, end)
	if err != nil {
		return nil, err
	}

	open := map[audience][]*relay.Webhook{}
	for webhook := range marked {
		w := c.opt.Registry.Webhook(webhook)
		if w != nil && (last == nil || last.AcceptedAt > missedAfter(w)) {
			to := audience{w.Tenant, w.Customer}
			open[to] = append(open[to], w)
		}
	}

	counts := map[uint32]*chunkCount{}
	if len(open) == 0 {
		return counts, nil
	}

	return counts, partitionstate.EachHeader(r, chunk*chunkEvents, end, func(e *relay.Event) error {
		webhooks := open[audience{tenant: e.Tenant}]
		if e.Customer != "" {
			webhooks = slices.Concat(webhooks, open[audience{e.Tenant, e.Customer}])
		}
		return c.countEvent(r, e, webhooks, counts)
	})
}

// countEvent adds an event to the counts of those webhooks for which it is unsent, unless it has lost its data.
func (c *Counts) countEvent(
	r state.Reader, e *relay.Event, webhooks []*relay.Webhook, counts map[uint32]*chunkCount,
) error {
	for _, w := range webhooks {
		unsent, err := c.IsUnsent(r, w, e)
		if err != nil {
			return err
		}
		if !unsent {
			continue
		}
		if deleted, err := lacksData(r, &c.unsent.status, e.Sequence); deleted || err != nil {
			return err
		}

		if counts[w.Ordinal] == nil {
			counts[w.Ordinal] = &chunkCount{}
		}
		n := counts[w.Ordinal]
		n.Unsent = n.Plus(relay.Unsent{Count: 1, Since: e.AcceptedAt})
		n.events.SetBit(&n.events, int(e.Sequence%chunkEvents), 1)
	}
	return nil
}

// lacksData reports whether an event that is not erased has lost its data.
func lacksData(r state.Reader, status *partitionstate.Status, sequence uint64) (bool, error) {
	if sequence > status.Deleted().Bodies {
		return false, nil
	}

	found, err := partitionstate.HasData(r, sequence)
	return !found, err
}
