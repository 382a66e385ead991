// Package outages tells tenants about outages of their webhooks without flooding them: one system event for all
// deliveries of a webhook that fail within a few minutes, and one when the webhook works again.
//
// The leader of the metadata group publishes these events for the whole cluster. It reads the failures and attempts
// from the partitions, and records in the metadata which time each summary covers. The id of an event follows from that
// record. So the next leader can publish an event again without a duplicate, and every summary arrives once.
package outages

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"sync"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/render"
	"github.com/omnisales/edgerelay/relay/internal/replica/metadata"
	"github.com/omnisales/edgerelay/relay/internal/replica/partition"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/systemevent"
)

const (
	// window is how long the failures of a webhook are collected, from the first one on.
	window = 5 * time.Minute
	// commitDelay is longer than it takes to commit a failure after the time that it gets.
	commitDelay = 5 * time.Second
	// maxAge is how old failures may be to be reported. So a new subscriber gets nothing about old ones.
	maxAge = time.Hour
	// interval is how often the leader looks for failures and recoveries.
	interval = 5 * time.Second
)

// Options configure Alerts. All are required except PublicURL.
type Options struct {
	metadata.Options // those of the metadata group
	Metadata         *metadata.Group
	Events           *partition.Events
	Publisher        *partition.Publisher
	// Unhealthy returns the webhooks whose receivers fail, as all nodes see them.
	Unhealthy func() map[uint32]relay.DeliveryHealth
	PublicURL string // address of the admin UI, or ""
}

// Alerts publishes system events about outages.
type Alerts struct {
	Options
	wake chan struct{}

	mu   sync.Mutex
	down map[uint32]int64 // since when webhooks are down, in unix ms, until it is in the metadata

	// Only the goroutine of Run uses these.
	begun     map[uint32]int64 // first failure after the last summary
	published map[uint32]int64 // AlertRow.Until of the last summary that was published
}

// New returns the alerts of a node.
func New(opt Options) *Alerts {
	return &Alerts{
		Options:   opt,
		wake:      make(chan struct{}, 1),
		down:      map[uint32]int64{},
		begun:     map[uint32]int64{},
		published: map[uint32]int64{},
	}
}

// Down notes that webhook.failing or webhook.disabled was raised for a webhook, so that its recovery is reported too.
// It doesn't block.
func (a *Alerts) Down(w *relay.Webhook, since time.Time) {
	if !systemevent.Wanted(a.Registry, w, recovered) {
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.down[w.Ordinal] = since.UnixMilli()
	select {
	case a.wake <- struct{}{}:
	default:
	}
}

const (
	recovered = "webhook.recovered"
	failed    = "webhook.deliveries_failed"
)

// Run publishes events until ctx ends.
func (a *Alerts) Run(ctx context.Context) {
	tick := time.NewTicker(interval)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-a.wake:
			a.recordDown(ctx)
		case <-tick.C:
			a.recordDown(ctx)
			if !a.Metadata.Leads() {
				clear(a.begun)
				clear(a.published)
			} else if err := a.report(ctx); err != nil && ctx.Err() == nil {
				a.Logger.Warn("failed to publish system events about failures; trying again", "error", err)
			}
		}
	}
}

// recordDown records the webhooks that are down. What fails is repeated with the next tick.
func (a *Alerts) recordDown(ctx context.Context) {
	a.mu.Lock()
	all := make(map[uint32]int64, len(a.down))
	for webhook, since := range a.down {
		all[webhook] = since
	}
	a.mu.Unlock()
	for webhook, since := range all {
		if a.put(ctx, &state.PutAlert{Webhook: webhook, DownSince: since}) != nil {
			return
		}
		a.mu.Lock()
		if a.down[webhook] == since {
			delete(a.down, webhook)
		}
		a.mu.Unlock()
	}
}

func (a *Alerts) put(ctx context.Context, c *state.PutAlert) error {
	ctx, cancel := context.WithTimeout(ctx, interval)
	defer cancel()
	_, err := a.Metadata.Propose(ctx, c)
	return err
}

// report publishes what is due.
func (a *Alerts) report(ctx context.Context) error {
	if a.Metadata.Format() < state.Format7 {
		return nil
	}
	if err := a.beginSummaries(ctx); err != nil {
		return err
	}
	now := a.Clock.Now()
	var due []*state.AlertRow
	unhealthy := a.Unhealthy()
	err := state.Alerts(a.Metadata.View(), func(row *state.AlertRow) {
		summary := row.Until > a.published[row.Webhook] && now.Sub(time.UnixMilli(row.Until)) < maxAge
		w := a.Registry.Webhook(row.Webhook)
		if _, sick := unhealthy[row.Webhook]; summary || row.DownSince != 0 && !sick && w != nil && !w.DeliveriesPaused() {
			due = append(due, row)
		}
	})
	if err != nil || len(due) == 0 {
		return err
	}
	readers, err := a.Events.ReadLinearizable(ctx)
	if err != nil {
		return err
	}
	for _, row := range due {
		w := a.Registry.Webhook(row.Webhook)
		if w == nil {
			continue
		}
		if err := a.publishSummary(ctx, w, row, readers); err != nil {
			return err
		}
		if _, sick := unhealthy[row.Webhook]; row.DownSince != 0 && !sick && !w.DeliveriesPaused() {
			if err := a.publishRecovery(ctx, w, row, readers); err != nil {
				return err
			}
		}
	}
	return nil
}

// beginSummaries records the windows that have ended.
func (a *Alerts) beginSummaries(ctx context.Context) error {
	now := a.Clock.Now()
	for webhook, last := range a.Events.LastFailures() {
		w := a.Registry.Webhook(webhook)
		if w == nil || now.Sub(time.UnixMilli(last)) > maxAge || !systemevent.Wanted(a.Registry, w, failed) {
			continue
		}
		row, err := state.LoadAlert(a.Metadata.View(), webhook)
		if err != nil {
			return err
		}
		if last <= row.Until {
			continue
		}
		if a.begun[webhook] <= row.Until {
			a.begun[webhook] = last
		}
		first := a.begun[webhook]
		until := first + window.Milliseconds()
		if now.Sub(time.UnixMilli(until)) < commitDelay {
			continue
		}
		// Others may have failed shortly before the failure that was seen first.
		if err := a.put(ctx, &state.PutAlert{Webhook: webhook, From: first - window.Milliseconds(), Until: until}); err != nil {
			return err
		}
	}
	return nil
}

// publishSummary publishes the last summary of a webhook, unless this node has done so.
func (a *Alerts) publishSummary(ctx context.Context, w *relay.Webhook, row *state.AlertRow, readers []state.Reader) error {
	if row.Until <= a.published[w.Ordinal] {
		return nil
	}
	s, err := summarize(readers, row)
	if err != nil {
		return err
	}
	if s.Count > 0 {
		if a.PublicURL != "" {
			s.Page = render.PageOf(a.PublicURL, w.ID, true)
		}
		if err := a.publish(ctx, systemevent.DeliveriesFailed(a.Registry, w, s, time.UnixMilli(row.Until)), w, row.Until); err != nil {
			return err
		}
	}
	a.published[w.Ordinal] = row.Until
	return nil
}

// publishRecovery publishes that a webhook works again, if an attempt has succeeded.
func (a *Alerts) publishRecovery(ctx context.Context, w *relay.Webhook, row *state.AlertRow, readers []state.Reader) error {
	at, err := recoveredAt(readers, row)
	if at == 0 || err != nil {
		return err
	}
	page := ""
	if a.PublicURL != "" {
		page = render.PageOf(a.PublicURL, w.ID, false)
	}
	e := systemevent.Recovered(a.Registry, w, time.UnixMilli(row.DownSince), time.UnixMilli(at), page)
	if err := a.publish(ctx, e, w, row.DownSince); err != nil {
		return err
	}
	return a.put(ctx, &state.PutAlert{Webhook: w.Ordinal, Recovered: row.DownSince})
}

// publish publishes an event about a webhook and a time, unless a previous leader has done so. e is nil if nobody
// subscribes to the event.
func (a *Alerts) publish(ctx context.Context, e *relay.Event, w *relay.Webhook, at int64) error {
	if e == nil {
		return nil
	}
	b := binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint32([]byte(e.Type), w.Ordinal), uint64(at))
	sum := sha256.Sum256(b)
	e.ID = "evt_" + hex.EncodeToString(sum[:16])
	ctx, cancel := context.WithTimeout(ctx, interval)
	defer cancel()
	_, err := a.Publisher.Accept(ctx, []state.NewEvent{{Event: e, Digest: state.Digest(e)}})
	return err
}
