package eventtypes

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/query"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
)

// StoredQuery returns the types of a tenant's stored events.
var StoredQuery = query.Define("event_types", func(s query.Source, tenant uint32) ([]string, error) {
	return partitionstate.StoredTypes(s, tenant)
})

// EventLoader loads events with their data, by their sequences. An event that has expired is nil.
var EventLoader = query.DefineLoader("events.data", func(s query.Source, sequence uint64) (*relay.Event, int, error) {
	e, err := partitionstate.LoadEvent(s, sequence)
	if e == nil {
		return nil, 0, err
	}
	return e, SizeOf(e), err
})

// SizeOf returns about how many bytes an event takes between nodes.
func SizeOf(e *relay.Event) int {
	const targetBytes = 24
	return len(e.Data) + targetBytes*len(e.Targets)
}

// Recent selects the newest events of a tenant for a preview.
type Recent struct {
	Tenant uint32
	Types  []string // distinct; the type "" selects all
	// Subscribers selects the events that one of them would get. nil selects those that a publisher has sent.
	Subscribers []Subscriber
}

// Subscriber has the fields of a webhook that select events without their data.
type Subscriber struct {
	Events, Channels []string
	Customer         string
}

func (r *Recent) selects(webhooks *registry.Registry, e *relay.Event) bool {
	if r.Subscribers == nil {
		return !strings.HasPrefix(e.ID, relay.TestEventPrefix)
	}
	return slices.ContainsFunc(r.Subscribers, func(s Subscriber) bool {
		w := &relay.Webhook{Tenant: r.Tenant, Events: s.Events, Channels: s.Channels, Customer: s.Customer}
		return registry.Matches(w, e.Type, e.Channels, e.Customer) && !webhooks.Hides(w, e.Type)
	})
}

type recentArgs struct {
	Recent
	Within time.Duration
}

// recentPart has the selected events of a partition, newest first.
type recentPart struct {
	Sequences  []uint64
	AcceptedAt []int64
	TimedOut   bool
}

var recentQuery = query.Define("events.recent", func(s query.Source, args recentArgs) (part recentPart, err error) {
	ctx, cancel := context.WithTimeout(s.Context(), args.Within)
	defer cancel()

	for e := range partitionstate.NewestEvents(ctx, s, args.Tenant, args.Types, &err) {
		if args.selects(s.Registry(), e) {
			part.Sequences = append(part.Sequences, e.Sequence)
			part.AcceptedAt = append(part.AcceptedAt, e.AcceptedAt)
		}
		if len(part.Sequences) == previewEvents {
			break
		}
	}

	part.TimedOut = errors.Is(err, context.DeadlineExceeded)
	if part.TimedOut {
		return part, nil
	}
	return part, err
})

// Each calls fn for up to previewEvents events, the last accepted first. ctx must have a deadline. If the time is too
// short for all events, the error is context.DeadlineExceeded. The warnings name partitions that can't be read.
func (r *Recent) Each(ctx context.Context, c query.Cluster, fn func(*relay.Event) error) ([]relay.Warning, error) {
	deadline, _ := ctx.Deadline()
	left := time.Until(deadline) // at least a quarter of it remains for fn
	results, err := recentQuery.In(ctx, c, recentArgs{*r, left / 2}, query.Scope{Wait: left / 4})
	if err != nil {
		return nil, err
	}

	err = EventLoader.Load(ctx, c, newestKeys(results.Parts), func(_ int, e *relay.Event) (bool, error) {
		if e == nil || ctx.Err() != nil {
			return true, ctx.Err()
		}
		return true, fn(e)
	})
	for part := range results.Values {
		if part.TimedOut {
			err = cmp.Or(err, context.DeadlineExceeded)
		}
	}
	return results.Warnings, err
}

// newestKeys takes the newest previewEvents events out of parts.
func newestKeys(parts []query.Part[recentPart]) (keys []query.Key[uint64]) {
	for range previewEvents {
		var newest *query.Part[recentPart]
		for i, part := range parts {
			if times := part.Value.AcceptedAt; len(times) > 0 && (newest == nil || times[0] >= newest.Value.AcceptedAt[0]) {
				newest = &parts[i]
			}
		}
		if newest == nil {
			break
		}

		keys = append(keys, query.Key[uint64]{Partition: newest.Partition, Key: newest.Value.Sequences[0]})
		newest.Value.Sequences = newest.Value.Sequences[1:]
		newest.Value.AcceptedAt = newest.Value.AcceptedAt[1:]
	}
	return keys
}
