// Package outages tells tenants about outages of their webhooks without flooding them: one system event for all
// deliveries of a webhook that fail within a few minutes, and one when the webhook works again. It also logs outages,
// counts refused events, and announces whatever else needs attention.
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
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/relay/internal/deliver/render"
	"github.com/omnisales/edgerelay/relay/internal/queue"
	"github.com/omnisales/edgerelay/relay/internal/replica/metadata"
	"github.com/omnisales/edgerelay/relay/internal/replica/partition"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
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

// Options configure a Reporter. All are required except PublicURL.
type Options struct {
	metadata.Options // those of the metadata group
	Metadata         *metadata.Group
	Events           *partition.Events
	Publisher        *partition.Publisher
	// Unhealthy returns the webhooks whose receivers fail, as all nodes see them.
	Unhealthy func(relay.WebhookSet) map[uint32]relay.DeliveryHealth
	PublicURL string // address of the admin UI, or ""
}

// Reporter publishes system events about outages.
type Reporter struct {
	Options
	Refused *Refused
	wake    chan struct{}
	log     *outageLog

	mu   sync.Mutex
	down map[uint32]int64 // since when webhooks are down, in unix ms, until it is in the metadata

	// Only the goroutine of Run uses these.
	begun     map[uint32]int64 // first failure after the last summary
	published map[uint32]int64 // OutageReport.Until of the last summary that was published
}

// New returns the Reporter of a node.
func New(opt Options) *Reporter {
	return &Reporter{
		Options:   opt,
		Refused:   newRefused(opt.Metadata),
		wake:      make(chan struct{}, 1),
		log:       &outageLog{Options: opt, failing: map[uint32]int64{}},
		down:      map[uint32]int64{},
		begun:     map[uint32]int64{},
		published: map[uint32]int64{},
	}
}

// Down notes that webhook.failing was raised for a webhook, so that its recovery is reported too,
// and its breaker stays open after a restart. It doesn't block.
func (r *Reporter) Down(w *relay.Webhook, since time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.down[w.Ordinal] = since.UnixMilli()
	queue.Wake(r.wake)
}

// Run publishes events until ctx ends.
func (r *Reporter) Run(ctx context.Context) {
	tick := time.NewTicker(interval)
	defer tick.Stop()

	r.log.reset()
	for {
		select {
		case <-ctx.Done():
			return
		case <-r.wake:
			r.recordDown(ctx)
		case <-tick.C:
			r.Refused.store(ctx)
			r.Refused.earlyStores.Store(0)
			r.recordDown(ctx)
			if !r.Metadata.Leads() {
				clear(r.begun)
				clear(r.published)
				r.log.reset()
			} else if err := r.report(ctx); err != nil && ctx.Err() == nil {
				r.Logger.Warn("failed to publish system events about failures; trying again", "error", err)
			}
		}
	}
}

// recordDown records the webhooks that are down. What fails is repeated with the next tick.
func (r *Reporter) recordDown(ctx context.Context) {
	r.mu.Lock()
	all := maps.Clone(r.down)
	r.mu.Unlock()
	for webhook, since := range all {
		if r.put(ctx, &metastate.PutOutageReport{Webhook: webhook, DownSince: since}) != nil {
			return
		}
		r.mu.Lock()
		if r.down[webhook] == since {
			delete(r.down, webhook)
		}
		r.mu.Unlock()
	}
}

func (r *Reporter) put(ctx context.Context, c *metastate.PutOutageReport) error {
	ctx, cancel := context.WithTimeout(ctx, interval)
	defer cancel()
	_, err := r.Metadata.Propose(ctx, c)
	return err
}

// reportStalled reports a webhook that needs a login, or has too few attempts to raise webhook.failing. Further calls
// do nothing until it has recovered.
func (r *Reporter) reportStalled(ctx context.Context, w *relay.Webhook, attempts concern.Streak) error {
	r.log.stalled(w, attempts)

	e := systemevent.Stalled(r.Registry, w, attempts, r.Clock.Now())
	if e == nil {
		return nil
	}

	row, err := metastate.LoadOutageReport(r.Metadata.View(), w.Ordinal)
	if err != nil || row.DownSince != 0 {
		return err
	}

	if err := r.publish(ctx, e, w.Ordinal, attempts.First); err != nil {
		return err
	}
	return r.put(ctx, &metastate.PutOutageReport{Webhook: w.Ordinal, DownSince: attempts.First})
}

// report logs and publishes what is due.
func (r *Reporter) report(ctx context.Context) error {
	if r.Metadata.CheckLease() != nil {
		return nil
	}

	lastFailures := r.Events.LastFailures()
	if err := r.log.round(lastFailures); err != nil {
		return err
	}
	if err := r.beginSummaries(ctx, lastFailures); err != nil {
		return err
	}

	now := r.Clock.Now()
	var all []due
	unhealthy := r.Unhealthy(relay.AllWebhooks)
	err := metastate.OutageReports(r.Metadata.View(), func(row *metastate.OutageReport) {
		w := r.Registry.Webhook(row.Webhook)
		summary := row.Until > r.published[row.Webhook] && now.Sub(time.UnixMilli(row.Until)) < maxAge
		recovery := row.DownSince != 0 && unhealthy[row.Webhook].Status == "" && w != nil && !w.DeliveriesPaused()
		if summary || recovery {
			all = append(all, due{row, summary, recovery})
		}
	})
	if err != nil {
		return err
	}

	for chunk := range slices.Chunk(all, webhooksPerQuery) {
		if err := r.publishDue(ctx, chunk); err != nil {
			return err
		}
	}
	return nil
}

// webhooksPerQuery keeps a query short, although each webhook may have maxFailures.
const webhooksPerQuery = 100

func (r *Reporter) publishDue(ctx context.Context, all []due) error {
	results, err := findingsQuery.Complete(ctx, r.Events, all)
	for i, d := range all {
		var found findings
		for part := range results.Values {
			found.add(part[i])
		}

		w := r.Registry.Webhook(d.Row.Webhook)
		if err == nil && w != nil && d.Summary {
			err = r.publishSummary(ctx, w, d.Row, &found)
		}
		if err == nil && w != nil && found.RecoveredAt != 0 {
			err = r.publishRecovery(ctx, w, d.Row, found.RecoveredAt)
		}
	}
	return err
}

// beginSummaries records the windows that have ended.
func (r *Reporter) beginSummaries(ctx context.Context, lastFailures map[uint32]int64) error {
	now := r.Clock.Now()
	for webhook, last := range lastFailures {
		w := r.Registry.Webhook(webhook)
		if w == nil || now.Sub(time.UnixMilli(last)) > maxAge || !systemevent.Wanted(r.Registry, w, "webhook.deliveries_failed") {
			continue
		}
		row, err := metastate.LoadOutageReport(r.Metadata.View(), webhook)
		if err != nil {
			return err
		}
		if last <= row.Until {
			continue
		}
		if r.begun[webhook] <= row.Until {
			r.begun[webhook] = last
		}
		first := r.begun[webhook]
		until := first + window.Milliseconds()
		if now.Sub(time.UnixMilli(until)) < commitDelay {
			continue
		}
		// Others may have failed shortly before the failure that was seen first.
		if err := r.put(ctx, &metastate.PutOutageReport{Webhook: webhook, From: first - window.Milliseconds(), Until: until}); err != nil {
			return err
		}
	}
	return nil
}

// publishSummary publishes the last summary of a webhook, unless all its deliveries have succeeded since.
func (r *Reporter) publishSummary(ctx context.Context, w *relay.Webhook, row *metastate.OutageReport, f *findings) error {
	if s := f.summary(row); s != nil {
		if r.PublicURL != "" {
			s.Page = render.PageOf(r.PublicURL, w.ID, true)
		}
		e := systemevent.DeliveriesFailed(r.Registry, w, s, time.UnixMilli(row.Until))
		if err := r.publish(ctx, e, w.Ordinal, row.Until); err != nil {
			return err
		}
	}
	r.published[w.Ordinal] = row.Until
	return nil
}

// publishRecovery publishes that a webhook works again since a time, in unix ms.
func (r *Reporter) publishRecovery(ctx context.Context, w *relay.Webhook, row *metastate.OutageReport, at int64) error {
	page := ""
	if r.PublicURL != "" {
		page = render.PageOf(r.PublicURL, w.ID, false)
	}
	e := systemevent.Recovered(r.Registry, w, time.UnixMilli(row.DownSince), time.UnixMilli(at), page)
	if err := r.publish(ctx, e, w.Ordinal, row.DownSince); err != nil {
		return err
	}
	return r.put(ctx, &metastate.PutOutageReport{Webhook: w.Ordinal, Recovered: row.DownSince})
}

// publish publishes an event about a webhook or tenant and a time, unless a previous leader has done so. e is nil if
// nobody subscribes to the event.
func (r *Reporter) publish(ctx context.Context, e *relay.Event, ordinal uint32, at int64) error {
	if e == nil {
		return nil
	}
	b := binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint32([]byte(e.Type), ordinal), uint64(at))
	sum := sha256.Sum256(b)
	e.ID = "evt_" + hex.EncodeToString(sum[:16])
	ctx, cancel := context.WithTimeout(ctx, interval)
	defer cancel()
	_, err := r.Publisher.Accept(ctx, []partitionstate.NewEvent{{Event: e, Digest: partitionstate.SHA256Digest(e)}})
	return err
}
