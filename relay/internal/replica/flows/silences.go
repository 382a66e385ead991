package flows

import (
	"context"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/relay/internal/replica/metadata"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

const (
	maxListed     = 50 // silences of one owner and kind
	maxPerCommand = 500

	youngFor    = 75 * time.Minute
	unwantedFor = 24 * time.Hour
	// After dismissedFor without events, the rule has no earlier day left from which to open the silence again.
	dismissedFor = 8 * 24 * time.Hour
)

// owner is a tenant's own webhook, or the tenant itself if Webhook is 0.
type owner struct{ Tenant, Webhook uint32 }

// flow is the events of one type that an owner gets.
type flow struct {
	owner
	eventType string
}

func flowOf(s concern.Silence) flow { return flow{owner{s.Tenant, s.Webhook}, s.Type} }

type ownerKind struct {
	owner
	kind concern.SilenceKind
}

// silences has the stored silences during one round, and collects their changes.
type silences struct {
	meta                    *metadata.Group
	now                     time.Time
	stopped, unmatched, off map[flow]concern.Silence
	listed                  map[ownerKind]int
	changes                 metastate.NoteSilences
}

func loadSilences(meta *metadata.Group, now time.Time) (*silences, error) {
	s := &silences{
		meta:      meta,
		now:       now,
		stopped:   map[flow]concern.Silence{},
		unmatched: map[flow]concern.Silence{},
		off:       map[flow]concern.Silence{},
		listed:    map[ownerKind]int{},
	}

	rows, err := metastate.Silences(meta.View(), 0, partitionstate.AllTenants)
	for _, row := range rows {
		s.tableOf(row)[flowOf(row)] = row
		if s.expired(row) {
			s.end(row)
		} else if !row.Dismissed {
			s.listed[ownerKind{flowOf(row).owner, row.Kind}]++
		}
	}
	return s, err
}

func (s *silences) tableOf(row concern.Silence) map[flow]concern.Silence {
	switch {
	case row.Kind.Unmatched():
		return s.unmatched
	case row.Kind == concern.SilenceOff:
		return s.off
	}
	return s.stopped
}

func (s *silences) expired(row concern.Silence) bool {
	idle := s.now.Sub(time.UnixMilli(max(row.Since, row.Last)))
	if row.Dismissed && row.Kind != concern.SilenceOff { // that one lasts until its webhook is switched on
		return idle > dismissedFor
	}
	return row.Kind == concern.SilenceYoung && idle > youngFor || row.Kind == concern.SilenceUnwanted && idle > unwantedFor
}

// put updates a silence, or opens it if its owner has room.
func (s *silences) put(row concern.Silence) {
	if s.tableOf(row)[flowOf(row)].Kind != row.Kind {
		kind := ownerKind{flowOf(row).owner, row.Kind}
		if s.expired(row) || s.listed[kind] >= maxListed {
			return
		}
		s.listed[kind]++
	}

	s.tableOf(row)[flowOf(row)] = row
	s.changes.Put = append(s.changes.Put, row)
}

func (s *silences) end(row concern.Silence) {
	delete(s.tableOf(row), flowOf(row))
	s.changes.End = append(s.changes.End, row)
}

// store commits the changes, if there are any.
func (s *silences) store(ctx context.Context) error {
	for rows := range slices.Chunk(s.changes.End, maxPerCommand) {
		if _, err := s.meta.Propose(ctx, &metastate.NoteSilences{End: rows}); err != nil {
			return err
		}
	}
	for rows := range slices.Chunk(s.changes.Put, maxPerCommand) {
		if _, err := s.meta.Propose(ctx, &metastate.NoteSilences{Put: rows}); err != nil {
			return err
		}
	}

	s.changes = metastate.NoteSilences{}
	return nil
}
