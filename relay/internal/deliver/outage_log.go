package deliver

import (
	"fmt"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/remedy"
	"github.com/omnisales/edgerelay/relay/retry"
)

// outages has the webhooks whose deliveries became dead letters on this node while the receiver was unavailable. Each
// outage is logged once: when it is over, or after outageMaxWait. Guarded by Engine.mu.
type outages map[uint32]*outage

type outage struct {
	deliveries  int
	first, last time.Time // times of the first and last dead letter
	over        bool      // the receiver has accepted a delivery since
	logged      bool
}

const (
	// outageQuiet is how long no delivery may have become a dead letter before a finished outage is logged, because
	// attempts in flight may still fail.
	outageQuiet = 2 * time.Second
	// outageMaxWait is after what time an outage is logged even if it continues.
	outageMaxWait = time.Minute
)

// addDeadLetter counts a dead letter. It reports whether an outage begins with it.
func (o outages) addDeadLetter(webhook uint32, now time.Time) (began bool) {
	current := o[webhook]
	if current == nil {
		current = &outage{first: now}
		o[webhook] = current
		began = true
	}
	current.deliveries, current.last, current.over = current.deliveries+1, now, false
	return began
}

// succeeded records that the receiver is available again.
func (o outages) succeeded(webhook uint32) {
	if current := o[webhook]; current != nil {
		if current.over = true; current.logged {
			delete(o, webhook)
		}
	}
}

// dueForLog returns the outage if it must be logged now. Otherwise it returns how long to wait before the next call; 0
// means no further call.
func (o outages) dueForLog(webhook uint32, now time.Time) (report outage, again time.Duration) {
	current := o[webhook]
	switch {
	case current == nil || current.logged:
		return outage{}, 0
	case current.over && now.Sub(current.last) >= outageQuiet:
		delete(o, webhook)
		return *current, 0
	case now.Sub(current.first) >= outageMaxWait:
		current.logged = true
		return *current, 0
	}
	return outage{}, outageQuiet
}

// logOutages logs all outages that have not been logged, because the engine closes.
func (e *Engine) logOutages() {
	e.mu.Lock()
	defer e.mu.Unlock()
	for webhook, o := range e.outages {
		if w := e.opt.Registry.Webhook(webhook); w != nil && !o.logged {
			e.logOutage(w, o)
		}
	}
}

// watchOutage checks after a while whether a webhook's outage must be logged.
func (e *Engine) watchOutage(webhook uint32, after time.Duration) {
	time.AfterFunc(after, func() {
		e.mu.Lock()
		if e.closed {
			e.mu.Unlock()
			return // logOutages has logged it
		}
		o, again := e.outages.dueForLog(webhook, e.opt.Now())
		e.mu.Unlock()
		switch w := e.opt.Registry.Webhook(webhook); {
		case w == nil:
		case o.deliveries > 0:
			e.logOutage(w, &o)
		case again > 0:
			e.watchOutage(webhook, again)
		}
	})
}

func (e *Engine) logOutage(w *relay.Webhook, o *outage) {
	tenant := e.opt.TenantName(w.Store)
	attributes := []any{
		"webhook", w.ID,
		"deliveries", o.deliveries,
		"since", relay.FormatTime(o.first.Unix()),
		"until", relay.FormatTime(o.last.Unix()),
		"replay", remedy.Replay(w.ID, tenant, o.first.UnixMilli()),
	}
	if w.AutoReplay {
		attributes[len(attributes)-1] = "automatic"
	}
	schedule := retry.Schedule{MaxRetries: w.MaxRetries, Retry: w.Retry}
	if p, ok := schedule.LongerPreset(); ok {
		attributes = append(
			attributes,
			"prevent",
			fmt.Sprintf(
				"a longer retry schedule than %s outlasts a deploy: %s",
				schedule,
				remedy.Retry(w.ID, tenant, p.Name),
			),
		)
	}
	e.opt.Logger.Warn("deliveries failed while their receiver was unavailable", attributes...)
}
