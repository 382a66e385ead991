package outages

import (
	"cmp"
	"context"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/relay/internal/systemevent"
)

const (
	// attentionInterval is how often the leader asks what needs attention. A concern is announced when it is seen twice.
	attentionInterval = 30 * time.Second
	// newsInterval is the least time between two announcements to a tenant. It delays a silence, which takes ten minutes
	// to find, to at most a quarter of an hour.
	newsInterval = 3 * time.Minute
	// growth is the factor by which a concern must grow to be news again.
	growth = 10
)

// Judge returns the concerns that tenants may see themselves, of all tenants. attention.Judge.Review makes them.
type Judge func() (concern.Judgement, error)

// announcer publishes system events about concerns. A new leader announces the open ones once more.
type announcer struct {
	*Reporter
	// announced has all concerns of the last round, with their smallest size since they were announced, or else 0.
	announced map[concern.Key]int
	lastEvent map[uint32]time.Time // by tenant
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

		if !r.Metadata.Leads() || r.Metadata.CheckLease() != nil {
			a.announced = nil
		} else if err := a.round(ctx, judge); err != nil && ctx.Err() == nil {
			r.Logger.Warn("failed to publish system events about what needs attention; trying again", "error", err)
		}
	}
}

func (a *announcer) round(ctx context.Context, judge Judge) error {
	judged, err := judge()
	if err != nil {
		return err
	}

	for _, stall := range judged.Stalls {
		err = cmp.Or(err, a.reportStalled(ctx, stall.Webhook, stall.Attempts))
	}

	before := a.announced
	a.announced = map[concern.Key]int{}
	for tenant, concerns := range judged.Concerns.ByTenant() {
		var news concern.List
		for _, c := range concerns.Alarms() {
			size, lasts := before[c.Key]
			a.announced[c.Key] = min(size, c.Size())
			if lasts && c.Size() >= growth*size {
				news = append(news, c)
			}
		}

		if len(news) > 0 {
			err = cmp.Or(err, a.publishNews(ctx, tenant, concerns.Figures(), news))
		}
	}
	return err
}

// publishNews publishes delivery.needs_attention, unless the tenant has just got one.
func (a *announcer) publishNews(ctx context.Context, tenant uint32, sum concern.Attention, news concern.List) error {
	now := a.Clock.Now()
	for i := range news {
		news[i].Link = a.urlOf(&news[i])
	}

	e := systemevent.NeedsAttention(a.Registry, tenant, sum, news, now)
	if e == nil || time.Since(a.lastEvent[tenant]) < newsInterval {
		return nil
	}

	if err := a.publish(ctx, e, tenant, now.UnixMilli()); err != nil {
		return err
	}

	a.lastEvent[tenant] = time.Now()
	for _, c := range news {
		a.announced[c.Key] = c.Size()
	}
	return nil
}

// urlOf returns the URL of a concern's link, or "" if the node doesn't know its own.
func (a *announcer) urlOf(c *concern.Concern) string {
	if a.PublicURL == "" || c.Link == "" {
		return ""
	}
	return strings.TrimSuffix(a.PublicURL, "/") + c.Link
}
