// Package flows notices events that don't arrive although nothing fails: flows that have stopped, events that reach no
// webhook, and those that a switched-off webhook skips. DESIGN.md explains the rule.
package flows

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/relay/internal/query"
	"github.com/omnisales/edgerelay/relay/internal/replica/metadata"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

const (
	interval     = 10 * time.Second
	roundTimeout = 2 * time.Minute
)

// Options configure a Watcher. All are required.
type Options struct {
	metadata.Options
	Metadata   *metadata.Group
	Partitions query.Cluster
}

// Watcher finds silences while its node leads the metadata group, and lists them on every node.
type Watcher struct{ opt Options }

// New returns a Watcher. It finds nothing before Run.
func New(opt Options) *Watcher { return &Watcher{opt} }

// List returns the open silences of a tenant, or of partitionstate.AllTenants, without the dismissed ones. It asks no
// other node.
func (w *Watcher) List(tenant uint32) ([]concern.Silence, error) {
	first := tenant
	if tenant == partitionstate.AllTenants {
		first = 0
	}

	all, err := metastate.Silences(w.opt.Metadata.View(), first, tenant)
	return slices.DeleteFunc(all, func(s concern.Silence) bool { return s.Dismissed }), err
}

// Dismiss hides a silence from List until its flow has returned.
func (w *Watcher) Dismiss(ctx context.Context, s concern.Silence) error {
	if _, err := w.opt.Metadata.Propose(ctx, &metastate.NoteSilences{Dismiss: []concern.Silence{s}}); err != nil {
		return err
	}

	_ = w.opt.Metadata.CatchUp(ctx) // after an error, this node lists the silence a moment longer
	return nil
}

// Run opens and ends silences until ctx ends.
func (w *Watcher) Run(ctx context.Context) {
	stops := newStopFinder(w.opt)
	unmatched := newUnmatchedFinder(w.opt)
	off := &offFinder{Options: w.opt}
	meta := w.opt.Metadata

	tick := time.NewTicker(interval)
	defer tick.Stop()

	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}

		if !meta.Leads() || meta.CheckLease() != nil {
			unmatched = newUnmatchedFinder(w.opt)
			off = &offFinder{Options: w.opt}
			continue
		}

		// A partition without a leader is reported elsewhere.
		err := w.round(ctx, unmatched, off, stops)
		if err != nil && ctx.Err() == nil && !errors.Is(err, query.ErrIncomplete) {
			w.opt.Logger.Warn("failed to check whether events still arrive; trying again", "error", err)
		}
	}
}

// finder opens and ends one sort of silences.
type finder interface {
	update(ctx context.Context, open *silences) error
}

func (w *Watcher) round(ctx context.Context, finders ...finder) error {
	ctx, cancel := context.WithTimeout(ctx, roundTimeout)
	defer cancel()

	open, err := loadSilences(w.opt.Metadata, w.opt.Clock.Now())
	if err != nil {
		return err
	}

	for _, f := range finders {
		if err := f.update(ctx, open); err != nil {
			return err
		}
	}
	return nil
}
