package retention

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/partition"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
)

// This file finds the errors for partitionstate.AdoptErrors, so that they are kept like other failures.

const (
	adoptEvery = 3 * time.Second
	// adoptChunk is how many events are read for one command, and about how many errors it has at most.
	adoptChunk = 500
)

// adoptOldErrors works on each partition that this node leads, once.
func (k *Keeper) adoptOldErrors() {
	done := map[cluster.GroupID]bool{}

	k.repeat(adoptEvery, func() {
		for _, p := range k.Partitions.Started() {
			if done[p.ID] || !p.Leads() || k.Metadata.CheckLease() != nil {
				continue
			}

			err := k.adoptErrorsOf(p)
			done[p.ID] = err == nil
			if err != nil && k.ctx.Err() == nil && p.Leads() {
				k.Logger.Warn("failed to list old errors of filters and plugins as failures; trying again",
					"partition", p.ID, "error", err)
			}
		}
	})
}

func (k *Keeper) adoptErrorsOf(p *partition.Partition) error {
	if adopted, err := partitionstate.ErrorsAdopted(p.Reader()); adopted || err != nil {
		return err
	}

	buckets, err := k.bucketsWithErrors(p.Reader())
	if err != nil || len(buckets) == 0 {
		return err
	}

	for _, start := range slices.Sorted(maps.Keys(buckets)) {
		if err := k.adoptBucket(p, start, buckets[start]); err != nil {
			return err
		}
	}
	return k.proposeAdoption(p, partitionstate.AdoptErrors{Complete: true})
}

// bucketsWithErrors returns the webhooks whose filter has failed or whose plugins may have, by the start of the bucket.
func (k *Keeper) bucketsWithErrors(r state.Reader) (map[int64][]*relay.Webhook, error) {
	buckets := map[int64][]*relay.Webhook{}
	for _, tenant := range k.Registry.Tenants() {
		for _, ordinal := range k.Registry.OfTenant(tenant).Ordinals {
			w := k.Registry.Webhook(ordinal)
			drops := k.Registry.DropsOnError(ordinal)
			if w == nil || !w.EverFiltered() && !drops {
				continue
			}

			counters := []partitionstate.Counter{{Kind: partitionstate.CountFilterErrors}}
			if drops {
				dropped := partitionstate.Counter{Kind: partitionstate.CountState, Arg: uint32(relay.Filtered)}
				counters = append(counters, dropped)
			}

			starts, err := partitionstate.BucketsWith(r, ordinal, counters)
			if err != nil {
				return nil, err
			}
			for _, start := range starts {
				buckets[start] = append(buckets[start], w)
			}
		}
	}
	return buckets, nil
}

func (k *Keeper) adoptBucket(p *partition.Partition, start int64, webhooks []*relay.Webhook) error {
	r := p.Reader()
	first, err := partitionstate.FirstEventSince(r, start)
	if err != nil {
		return err
	}
	end, err := partitionstate.FirstEventSince(r, start+partitionstate.StatsBucketMS)

	for ; err == nil && first < end; first += adoptChunk {
		var found []partitionstate.OldError
		err = partitionstate.EachHeader(r, first, min(first+adoptChunk, end)-1, func(e *relay.Event) error {
			for _, w := range webhooks {
				old, err := k.oldError(r, w, e)
				if err != nil {
					return err
				}
				if old != nil {
					found = append(found, *old)
				}
			}
			return k.ctx.Err()
		})

		for some := range slices.Chunk(found, adoptChunk) {
			if err == nil {
				err = k.proposeAdoption(p, partitionstate.AdoptErrors{Errors: some})
			}
		}
	}
	return err
}

// oldError returns the error of a webhook's filter or plugins on an event, or nil. It is dismissed if it needed no
// attention before: because somebody had dismissed it, or because the webhook no longer wants the event.
func (k *Keeper) oldError(r state.Reader, w *relay.Webhook, e *relay.Event) (*partitionstate.OldError, error) {
	failedAt := e.AcceptedAt
	switch {
	case e.HasTarget(w.Ordinal) && k.Registry.DropsOnError(w.Ordinal):
		drop, err := partitionstate.LoadDrop(r, e, w.Ordinal)
		if err != nil || drop.Cause != partitionstate.DropAfterError {
			return nil, err
		}
		failedAt = drop.At
	case e.HasTarget(w.Ordinal), !e.FilterFailed(w.Ordinal):
		return nil, nil
	}

	data, err := partitionstate.LoadData(r, e.Sequence)
	if data == nil {
		return nil, err
	}

	subscribes := registry.Matches(w, e.Type, e.Channels, e.Customer) && k.Registry.Offers(w, e.Type)
	wanted := subscribes && !k.Registry.FiltersOut(w.Ordinal, e.Type, data)
	return &partitionstate.OldError{
		Sequence:  e.Sequence,
		Webhook:   w.Ordinal,
		Revision:  k.Registry.Revision(w.Ordinal),
		Dismissed: failedAt <= w.UnsentDismissedAt || !wanted,
	}, nil
}

func (k *Keeper) proposeAdoption(p *partition.Partition, c partitionstate.AdoptErrors) error {
	c.Stamp = k.stamp()
	return k.withTimeout(func(ctx context.Context) error {
		_, err := p.Propose(ctx, c.Encode())
		return err
	})
}
