package stats

import (
	"cmp"
	"context"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/attention"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// totalsJSON has the statistics of a tenant, or of all tenants.
type totalsJSON struct {
	Window        *string `json:"window"` // null if the request has since or until
	Since         any     `json:"since"`
	Until         any     `json:"until"`
	CompleteSince any     `json:"complete_since"` // null if the totals cover the whole range
	StepSeconds   int64   `json:"step_seconds"`
	periodJSON
	Backlog struct {
		Pending int64 `json:"pending"`
	} `json:"backlog"`
	ByEvent   map[string]typeTotals `json:"by_event"`
	Series    []totalsPoint         `json:"series"`
	Attention attentionJSON         `json:"attention"`
}

type typeTotals struct {
	Events int64 `json:"events"`
}

// periodJSON has the numbers of a tenant in some time.
type periodJSON struct {
	Seconds float64 `json:"seconds"` // the part of the time that has passed and has totals
	Events  int64   `json:"events"`
	countsJSON
	Cancelled           int64    `json:"cancelled"`
	SuccessRate         *float64 `json:"success_rate"`
	EventsPerSecond     float64  `json:"events_per_second"`
	DeliveriesPerSecond float64  `json:"deliveries_per_second"` // attempts that succeeded
}

type totalsPoint struct {
	At any `json:"at"`
	periodJSON
	Backlog *int64 `json:"backlog"` // at the end of the step; null if it is unknown
}

// attentionJSON tells what is wrong now.
type attentionJSON struct {
	Needed bool `json:"needed"`
	troubleJSON
	PausedSince *string         `json:"deliveries_paused_since"`
	Tenants     []tenantTrouble `json:"stores"` // those with problems, the worst first
}

type troubleJSON struct {
	concern.Attention
	LateSince any `json:"late_since"`
	Missed    int `json:"missed_while_off"`
}

func newTroubleJSON(a concern.Attention) troubleJSON {
	return troubleJSON{a, web.TimeOfMS(a.LateSince), a.Missed}
}

type tenantTrouble struct {
	Name string `json:"store"`
	troubleJSON
}

// Totals responds with the statistics of the request's tenant, or of all tenants.
func (h Handler) Totals() error {
	w, err := readStatsRange(h.Request)
	p := web.Params{Request: h.Request}
	all := p.Choice("all_tenants", "true", "false") == "true"
	if err = cmp.Or(err, p.Err); err != nil {
		return err
	}
	owner, tenants := h.Tenant, []relay.Tenant{h.Principal.Tenant}
	if all {
		if h.Principal.Role != relay.RoleAdmin {
			message := "all_tenants needs the role admin; leave it out"
			return &relay.Error{Code: relay.CodeForbidden, Field: "all_tenants", Message: message}
		}
		owner, tenants = partitionstate.AllTenants, h.Node.KeyStore.Tenants("", 1<<31-1)
	}

	results, err := totalsQuery.All(context.Background(), h.Node.Partitions, w.of(owner))
	if err != nil {
		return err
	}
	totals := partitionstate.NewTotals()
	for part := range results.Values {
		totals.Add(part)
	}

	s := newTotalsJSON(totals, w, h.Node.Now().UnixMilli())
	if totals.NoBacklog {
		s.Backlog.Pending = h.countPending(tenants)
	}

	s.Attention, err = h.attention(owner, tenants)
	if err != nil {
		return err
	}
	return h.Succeed(200, s, results.Warnings...)
}

func newTotalsJSON(t *partitionstate.Totals, w statsRange, now int64) *totalsJSON {
	s := &totalsJSON{
		Window:      web.OrNull(w.name),
		Since:       web.TimeOfMS(w.since),
		Until:       web.TimeOfMS(w.until),
		StepSeconds: w.step / 1000,
		ByEvent:     make(map[string]typeTotals, len(t.ByEvent)), Series: []totalsPoint{},
	}
	// The bucket of the last moment is counted as a whole.
	from, to := max(w.since, t.Since), min(now+1, w.last-w.last%partitionstate.StatsBucketMS+partitionstate.StatsBucketMS)
	if from > w.since {
		s.CompleteSince = web.TimeOfMS(from)
	}
	s.Backlog.Pending = max(0, t.Pending)
	total, backlog := partitionstate.Counters{}, t.PendingAtEnd
	for start := w.last - w.last%w.step; from < to && start+w.step > from; start -= w.step {
		c := t.Steps[start]
		total.Add(c)
		point := totalsPoint{At: web.TimeOfMS(start), periodJSON: periodOf(c, min(start+w.step, to)-max(start, from))}
		if !t.NoBacklog {
			point.Backlog = new(max(0, backlog))
		}
		s.Series = append(s.Series, point)
		backlog -= c[partitionstate.Counter{Kind: partitionstate.CountBacklog}]
	}
	slices.Reverse(s.Series)
	s.periodJSON = periodOf(total, max(0, to-from))
	for name, n := range t.ByEvent {
		s.ByEvent[name] = typeTotals{n}
	}
	return s
}

// periodOf returns the numbers of a time that lasted ms.
func periodOf(c partitionstate.Counters, ms int64) periodJSON {
	p := periodJSON{
		Seconds: float64(ms) / 1000, Events: c[partitionstate.Counter{Kind: partitionstate.CountEvents}],
		countsJSON: countsOf(c), Cancelled: c.Count(relay.Cancelled),
	}
	p.SuccessRate = p.successRate()
	// An event in the first milliseconds of a step must not look like thousands per second.
	seconds := max(1, p.Seconds)
	p.EventsPerSecond, p.DeliveriesPerSecond = float64(p.Events)/seconds, float64(p.Attempts-p.FailedAttempts)/seconds
	return p
}

// countPending counts the pending deliveries of tenants without totals.
func (h Handler) countPending(tenants []relay.Tenant) (n int64) {
	var webhooks []uint32
	for _, tenant := range tenants {
		webhooks = append(webhooks, h.Node.Registry.OfTenant(tenant.Ordinal).Ordinals...)
	}

	for _, counts := range h.Judge.Partitions.DeliveryCounts(attention.SetOf(webhooks...)) {
		n += int64(counts.Pending)
	}
	return n
}

func (h Handler) attention(owner uint32, tenants []relay.Tenant) (attentionJSON, error) {
	a := attentionJSON{Tenants: []tenantTrouble{}}
	if p := h.Judge.Cluster.Pauses(); p.Paused() {
		a.PausedSince = web.TimeOrNull(max(p.Since/1000, 1))
	}

	judged, err := h.Judge.Review(attention.Scope{Tenant: owner, Operator: h.Principal.Role.OfCluster(), Fresh: true})
	byTenant := judged.Concerns.ByTenant()
	for _, tenant := range tenants {
		if own := byTenant[tenant.Ordinal]; len(own.Alarms()) > 0 {
			a.Tenants = append(a.Tenants, tenantTrouble{tenant.Name, newTroubleJSON(own.Figures())})
		}
	}
	slices.SortStableFunc(a.Tenants, func(a, b tenantTrouble) int {
		return cmp.Or(b.Webhooks-a.Webhooks, b.Failed-a.Failed, b.Refused-a.Refused)
	})

	a.troubleJSON = newTroubleJSON(judged.Concerns.Figures())
	a.Needed = len(a.Tenants) > 0 || a.PausedSince != nil
	return a, err
}
