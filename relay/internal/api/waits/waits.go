// Package waits attempts the waiting deliveries of a webhook early, when a user says or shows that its receiver works.
package waits

import (
	"context"
	"net/http"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/attention"
	"github.com/omnisales/edgerelay/relay/internal/query"
	"github.com/omnisales/edgerelay/relay/internal/ratelimit"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// Service has what the handlers need besides the request.
type Service struct {
	Partitions Ender
	Judge      *attention.Judge

	rates ratelimit.ByOwner
}

// Ender makes a webhook's waiting deliveries due, and returns their number. partition.Events implements it.
type Ender interface {
	TryNow(ctx context.Context, webhook uint32) (int, error)
}

// Handler ends the waits of deliveries.
type Handler struct {
	*web.Request
	*Service
}

// For returns the handler of a request.
func (s *Service) For(r *web.Request) Handler { return Handler{r, s} }

// customerRate keeps a customer from defeating the circuit breaker, which protects the other customers too.
var customerRate = relay.RateLimit{PerSecond: 0.1, Burst: 10}

// sideEffectTime limits how long End delays a request that has another purpose.
const sideEffectTime = 3 * time.Second

// TryNow serves POST /api/webhooks/{id}/try-now.
func (h Handler) TryNow(w *relay.Webhook) error {
	if err := h.CheckRate(); err != nil {
		return err
	}
	if err := h.RecordAudit(w.ID); err != nil {
		return err
	}

	pending, err := h.Partitions.TryNow(context.Background(), w.Ordinal)
	if err != nil {
		return err
	}

	warnings := h.warnHeld(w)
	if w.Delay() > 0 && pending > 0 && h.Principal.Customer == "" {
		const message = "Events that are not due still wait. Resend one by its id, or set delay_ms to 0 to send all."
		warnings = append(warnings, relay.Warning{Code: "delivery_waits", Message: message})
	}
	return h.Succeed(200, map[string]int{"pending": pending}, warnings...)
}

// CheckRate returns an error if a customer asks too often to try now.
func (h Handler) CheckRate() error {
	return h.CheckCustomerRate(&h.rates, &customerRate, "requests to try now")
}

// warnHeld names what the deliveries still wait for, if only a person can end that.
func (h Handler) warnHeld(w *relay.Webhook) []relay.Warning {
	for _, c := range h.Judge.GatherFacts(attention.SetOf(w.Ordinal)).ConditionsOf(w) {
		if c.Wait != w.HeldBy() && c.Wait != relay.WaitAllPaused {
			continue
		}

		reason := "The state of the webhook says why."
		if h.Principal.Customer == "" {
			reason, _ = c.Describe(&h.Principal)
		}
		return []relay.Warning{{Code: "webhook_held", Message: "The deliveries still wait. " + reason}}
	}
	return nil
}

// End does what TryNow does as a side effect of another request, and reports whether it has finished in time. A large
// backlog is finished in the background. After an error, the webhook's state keeps advising to try now.
func (h Handler) End(w *relay.Webhook) bool {
	if w.DeliveriesPaused() || h.CheckRate() != nil {
		return false
	}

	ctx, cancel := context.WithTimeout(context.Background(), sideEffectTime)
	defer cancel()
	_, err := h.Partitions.TryNow(ctx, w.Ordinal)
	return err == nil
}

// AfterChange calls End if a webhook was resumed or switched on, or has a new URL.
func (h Handler) AfterChange(was, w *relay.Webhook) {
	if was.DeliveriesPaused() || was.URL != w.URL {
		h.End(w)
	}
}

// AfterSuccessfulTest calls End if the receiver as a whole was failing. A test says nothing about an event that the
// receiver has refused, and regular tests would keep such an event from ever using up its attempts.
func (h Handler) AfterSuccessfulTest(w *relay.Webhook) {
	if h.LeavesReceiverAlone(w) || h.wasUnavailable(w) {
		h.End(w)
	}
}

// LeavesReceiverAlone reports whether a webhook waits for the end of a Retry-After, or for its circuit breaker.
func (h Handler) LeavesReceiverAlone(w *relay.Webhook) bool {
	return h.Judge.Receivers.OfWebhook(w.Ordinal).NextAt != 0
}

// wasUnavailable reports whether the last failed attempt in any partition awaits a resend, or found the receiver down
// or overloaded and its retry is not due yet. It skips partitions that it can't read.
func (h Handler) wasUnavailable(w *relay.Webhook) bool {
	results, _ := lastFailedQuery.All(context.Background(), h.Node.Partitions, w.Ordinal)
	for a := range results.Values {
		if a != nil && a.AwaitedResend() {
			return true
		}

		waits := a != nil && a.NextAt > h.Node.Now().UnixMilli()
		if waits && (a.StatusCode == http.StatusTooManyRequests || relay.Unavailable(a.StatusCode, a.Error)) {
			return true
		}
	}
	return false
}

var lastFailedQuery = query.Define("attempts.last_failed", func(s query.Source, webhook uint32) (*relay.Attempt, error) {
	return partitionstate.LastFailedAttempt(s, webhook)
})
