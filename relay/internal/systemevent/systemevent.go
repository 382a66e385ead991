// Package systemevent builds system events, which tell a tenant about problems of its webhooks. It does no I/O.
//
// Each function returns nil if no webhook subscribes to the event. A system event has the channels of the webhook that
// it is about. So a subscriber to one region only gets events about webhooks of that region, and a subscriber without
// channels gets all. In the same way, events about a customer's webhook go to that customer's webhooks and to the
// tenant's own. The webhook's URL is shown without possible secrets: user, password, query, and a token in its
// path.
package systemevent

import (
	"cmp"
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/canonical"
	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

// Matcher finds the webhooks that receive an event. registry.Registry implements it.
type Matcher interface {
	Match(dst []relay.Target, tenant uint32, eventType string, channels []string, customer string) []relay.Target
	// ApplyFilters returns the targets whose filter accepts the event, and those whose filter failed.
	ApplyFilters(targets []relay.Target, eventType string, data []byte) (left []relay.Target, failed []uint32, cost uint64)
}

// subject identifies the webhook that a system event is about, and the reason for the event.
type subject struct {
	ID       string `json:"webhook_id"`
	Name     string `json:"webhook_name"`
	URL      string `json:"webhook_url"`
	Customer string `json:"customer,omitempty"`
	Reason   string `json:"reason"`
}

// last has the result of the last attempt.
type last struct {
	Code  *int    `json:"last_response_code"`
	Error *string `json:"last_error"`
}

func lastOf(w *relay.Webhook, code int, err string) (l last) {
	if code != 0 {
		l.Code = &code
	}
	l.Error = orNull(shownError(w, err))
	return l
}

// shownError returns an attempt's error as all receivers of an event about w may see it. The customer who owns a
// webhook may be one of them. Text that may quote an event is left out, because erasing that event would not remove it.
func shownError(w *relay.Webhook, err string) string {
	if w.Customer != "" {
		err = relay.ParseAttemptError(err).ForCustomer().String()
	}
	return relay.WithoutQuotes(err)
}

// Dead returns a delivery.dead event: a delivery has failed. Of its event e, only ID, Type, Tenant and
// OrderingKey are used.
func Dead(to Matcher, w *relay.Webhook, o *relay.Outcome, e *relay.Event, reason string, at time.Time) *relay.Event {
	if relay.Reserved(e.Type) {
		return nil // a failed system event does not cause another one
	}
	return newEvent(to, w, "delivery.dead", at, func() any {
		return struct {
			subject
			Failure  string `json:"failure_id"`
			Event    string `json:"event_id"`
			Type     string `json:"event"`
			Attempts int    `json:"attempts"`
			last
			At         string `json:"failed_at"`
			WillResend bool   `json:"will_resend"`
		}{
			subject:    subjectOf(w, reason),
			Failure:    relay.FailureID(e.Tenant, e.OrderingKey, e.ID, w.Ordinal),
			Event:      e.ID,
			Type:       e.Type,
			Attempts:   o.Attempt,
			WillResend: o.AwaitsResend,
			last:       lastOf(w, o.StatusCode, o.Error),
			At:         relay.FormatTime(at.Unix()),
		}
	})
}

// Failing returns a webhook.failing event: many attempts in a row have failed. o is the outcome of the last one.
func Failing(to Matcher, w *relay.Webhook, o *relay.Outcome, failures int, since, at time.Time) *relay.Event {
	attempts := concern.Streak{N: failures, First: since.UnixMilli(), StatusCode: o.StatusCode, Error: o.Error}
	return failing(to, w, DescribeStreak(failures, since), attempts, at)
}

// Stalled returns a webhook.failing event for a webhook that needs a login, or whose few attempts have all failed.
func Stalled(to Matcher, w *relay.Webhook, attempts concern.Streak, at time.Time) *relay.Event {
	reason := "every attempt since " + relay.FormatTime(attempts.First/1000) + " has failed, and deliveries are waiting"
	if w.NeedsLogin() {
		reason = "the identity provider has refused the refresh token, so the webhook needs a new login"
	}
	return failing(to, w, reason, attempts, at)
}

func failing(to Matcher, w *relay.Webhook, reason string, s concern.Streak, at time.Time) *relay.Event {
	return newEvent(to, w, "webhook.failing", at, func() any {
		return struct {
			subject
			Failures int    `json:"failed_attempts"`
			Since    string `json:"failing_since"`
			last
		}{subjectOf(w, reason), s.N, relay.FormatTime(s.First / 1000), lastOf(w, s.StatusCode, s.Error)}
	})
}

// maxNews is how many concerns a delivery.needs_attention event describes.
const maxNews = 5

// NeedsAttention returns a delivery.needs_attention event with a tenant's figures and a line for each new concern. The
// line ends with the concern's Link, which must be a URL or empty, or else with its remedy. The event goes only to the
// tenant's own webhooks without channels.
func NeedsAttention(to Matcher, tenant uint32, sum concern.Attention, news concern.List, at time.Time) *relay.Event {
	return newEvent(to, &relay.Webhook{Tenant: tenant}, "delivery.needs_attention", at, func() any {
		var lines []string
		for _, c := range news[:min(len(news), maxNews)] {
			lines = append(lines, c.Text+" "+cmp.Or(c.Link, c.Remedy))
		}
		if len(news) > maxNews {
			lines = append(lines, fmt.Sprintf("The overview has %d more.", len(news)-maxNews))
		}

		var lateSince *string
		if sum.LateSince != 0 {
			lateSince = new(relay.FormatTime(sum.LateSince / 1000))
		}
		return struct {
			Reason string `json:"reason"`
			concern.Attention
			LateSince *string `json:"late_since"`
		}{strings.Join(lines, "\n"), sum, lateSince}
	})
}

// DescribeStreak describes a series of failed attempts in words.
func DescribeStreak(failures int, since time.Time) string {
	return fmt.Sprintf("%d attempts in a row have failed since %s", failures, relay.FormatTime(since.Unix()))
}

// Summary summarizes the deliveries of a webhook that failed in a window.
type Summary struct {
	Count       int
	WillResend  int  // the part of Count that is resent automatically
	AtLeast     bool // counting was cut off; First and Last are the limits of the window
	First, Last time.Time
	Cause       relay.Failure   // one that failed for the most frequent reason
	CauseCount  int             // how many did
	Examples    []relay.Failure // the newest
	Page        string          // of the admin UI with these failures, or ""
}

// reason describes the most frequent cause.
func (s *Summary) reason(w *relay.Webhook) string {
	cause := "failed with " + shownError(w, s.Cause.Error)
	switch {
	case s.AtLeast && s.CauseCount == 0:
		return "the webhook has too many failed deliveries to count them"
	case s.AtLeast:
		return fmt.Sprintf("at least %d %s", s.CauseCount, cause)
	case s.CauseCount < s.Count:
		return fmt.Sprintf("%d of %d %s", s.CauseCount, s.Count, cause)
	}
	return cause
}

// example identifies a failed delivery.
type example struct {
	Failure string `json:"failure_id"`
	Event   string `json:"event_id"`
	Type    string `json:"event"`
}

// DeliveriesFailed returns a webhook.deliveries_failed event: one for all deliveries that failed in a window.
func DeliveriesFailed(to Matcher, w *relay.Webhook, s *Summary, at time.Time) *relay.Event {
	return newEvent(to, w, "webhook.deliveries_failed", at, func() any {
		examples := make([]example, len(s.Examples))
		for i, f := range s.Examples {
			examples[i] = example{f.ID, f.EventID, f.EventType}
		}
		return struct {
			subject
			Count      int    `json:"failed_deliveries"`
			WillResend int    `json:"will_resend_count"`
			AtLeast    bool   `json:"at_least"`
			First      string `json:"first_failed_at"`
			Last       string `json:"last_failed_at"`
			last
			Examples []example `json:"examples"`
			Page     *string   `json:"page_url"`
		}{subjectOf(w, s.reason(w)), s.Count, s.WillResend, s.AtLeast,
			relay.FormatTime(s.First.Unix()), relay.FormatTime(s.Last.Unix()),
			lastOf(w, s.Cause.StatusCode, s.Cause.Error), examples, orNull(s.Page)}
	})
}

// Recovered returns a webhook.recovered event: a webhook that was failing or disabled has accepted a delivery.
func Recovered(to Matcher, w *relay.Webhook, since, at time.Time, page string) *relay.Event {
	return newEvent(to, w, "webhook.recovered", at, func() any {
		return struct {
			subject
			Since string  `json:"down_since"`
			At    string  `json:"recovered_at"`
			Down  int64   `json:"down_seconds"`
			Page  *string `json:"page_url"`
		}{subjectOf(w, "the receiver has accepted a delivery"), relay.FormatTime(since.Unix()), relay.FormatTime(at.Unix()),
			at.Unix() - since.Unix(), orNull(page)}
	})
}

// Wanted reports whether a webhook subscribes to system events of a type about w.
func Wanted(to Matcher, w *relay.Webhook, eventType string) bool {
	return len(to.Match(nil, w.Tenant, eventType, w.Channels, w.Customer)) > 0
}

func orNull(text string) *string {
	if text == "" {
		return nil
	}
	return &text
}

func subjectOf(w *relay.Webhook, reason string) subject {
	return subject{w.ID, w.Name, maskedURL(w.URL), w.Customer, reason}
}

// credentials matches the start of a URL, up to the end of its user and password.
var credentials = regexp.MustCompile(`^([^/]*//)[^/]*@`)

// maskedURL returns a webhook's URL as it was entered, without possible secrets.
func maskedURL(address string) string {
	if i := strings.IndexAny(address, "?#"); i >= 0 {
		address = address[:i]
	}
	return destination.MaskURL(credentials.ReplaceAllString(address, "$1"))
}

// newEvent returns a system event. It has no id yet; the caller sets one when it commits the event.
func newEvent(to Matcher, w *relay.Webhook, eventType string, at time.Time, data func() any) *relay.Event {
	targets := to.Match(nil, w.Tenant, eventType, w.Channels, w.Customer)
	if len(targets) == 0 {
		return nil
	}
	plain, err := json.Marshal(data())
	if err != nil {
		return nil // cannot happen: data has only strings and numbers
	}
	body, _, err := canonical.Append(make([]byte, 0, len(plain)), plain)
	if err != nil {
		return nil // cannot happen: plain is valid JSON
	}
	targets, failed, _ := to.ApplyFilters(targets, eventType, body)
	if len(targets)+len(failed) == 0 {
		return nil
	}
	return &relay.Event{
		Tenant:       w.Tenant,
		Type:         eventType,
		CreatedAt:    at.Unix(),
		Channels:     w.Channels,
		Customer:     w.Customer,
		Targets:      targets,
		FilterErrors: failed,
		Data:         body,
	}
}
