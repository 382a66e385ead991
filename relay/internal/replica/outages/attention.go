package outages

import (
	"cmp"
	"context"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
	"github.com/omnisales/edgerelay/relay/internal/systemevent"
)

// attentionInterval is how often the leader asks what needs attention. A concern is announced when it is seen twice.
const attentionInterval = 30 * time.Second

// Judge decides what needs attention. problems.Service implements it.
type Judge interface {
	Concerns() ([]relay.Concern, error)
}

// announcer publishes system events about concerns. A new leader announces the open ones once more.
type announcer struct {
	*Reporter
	announced map[topic]bool       // has all topics of the last round
	lastEvent map[uint32]time.Time // by tenant
}

// topic is a concern, or one of its figures. So a further figure is news, but the end of one is not.
type topic struct{ concern, figure string }

func topicsOf(c *relay.Concern) []topic {
	all := []topic{{concern: c.Key}}
	for figure, n := range map[string]int{"unsent": c.Unsent, "failed": c.Failed, "late": c.Late} {
		if n > 0 {
			all = append(all, topic{c.Key, figure})
		}
	}
	return all
}

// Announce publishes system events about what needs attention, until ctx ends.
func (r *Reporter) Announce(ctx context.Context, judge Judge) {
	a := announcer{Reporter: r, lastEvent: map[uint32]time.Time{}}
	tick := time.NewTicker(attentionInterval)
	defer tick.Stop()

	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}

		if !r.Metadata.Leads() || r.Metadata.CheckLease() != nil || !r.Metadata.FormatActive(state.Format7) {
			a.announced = nil
		} else if err := a.round(ctx, judge); err != nil && ctx.Err() == nil {
			r.Logger.Warn("failed to publish system events about what needs attention; trying again", "error", err)
		}
	}
}

func (a *announcer) round(ctx context.Context, judge Judge) error {
	concerns, err := judge.Concerns()
	if err != nil {
		return err
	}

	before := a.announced
	a.announced = map[topic]bool{}
	figures := map[uint32]relay.Attention{}
	news := map[uint32][]relay.Concern{}
	for _, c := range concerns {
		sum := figures[c.Tenant]
		sum.Add(c.Attention)
		figures[c.Tenant] = sum

		isNews := false
		for _, t := range topicsOf(&c) {
			announced, lasts := before[t]
			a.announced[t] = announced
			isNews = isNews || lasts && !announced
		}
		if isNews {
			news[c.Tenant] = append(news[c.Tenant], c)
		}
		if c.Stalled != nil {
			err = cmp.Or(err, a.publishStalled(ctx, &c))
		}
	}

	for tenant, fresh := range news {
		err = cmp.Or(err, a.publishNews(ctx, tenant, figures[tenant], fresh))
	}
	return err
}

// publishNews publishes delivery.needs_attention, unless the tenant has just got one.
func (a *announcer) publishNews(ctx context.Context, tenant uint32, sum relay.Attention, news []relay.Concern) error {
	now := a.Clock.Now()
	e := systemevent.NeedsAttention(a.Registry, tenant, sum, news, now)
	if e == nil || time.Since(a.lastEvent[tenant]) < window {
		return nil
	}

	if err := a.publish(ctx, e, tenant, now.UnixMilli()); err != nil {
		return err
	}

	a.lastEvent[tenant] = time.Now()
	for _, c := range news {
		for _, t := range topicsOf(&c) {
			a.announced[t] = true
		}
	}
	return nil
}

// publishStalled publishes webhook.failing for a webhook with too few attempts to raise it. webhook.recovered follows.
func (a *announcer) publishStalled(ctx context.Context, c *relay.Concern) error {
	w := c.Stalled
	e := systemevent.Stalled(a.Registry, w, c.Attempts, a.Clock.Now())
	if e == nil {
		return nil
	}

	row, err := metastate.LoadOutageReport(a.Metadata.View(), w.Ordinal)
	if err != nil || row.DownSince != 0 {
		return err
	}

	if err := a.publish(ctx, e, w.Ordinal, c.Attempts.First); err != nil {
		return err
	}
	return a.put(ctx, &metastate.PutOutageReport{Webhook: w.Ordinal, DownSince: c.Attempts.First})
}
