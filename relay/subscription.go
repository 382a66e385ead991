package relay

import "slices"

// Subscription has the settings that decided which events a webhook got, from one change of them to the next.
type Subscription struct {
	Since    int64    `json:"since"` // unix ms; it applies to events that were accepted later
	Events   []string `json:"events"`
	Channels []string `json:"channels,omitempty"`
	Filter   string   `json:"filter,omitempty"`
	Off      bool     `json:"off,omitempty"`
	// OffReason was set by 0.6.0 and older, and is not used.
	OffReason string `json:"off_reason,omitempty"`
}

// Limits of Webhook.Earlier. The newest subscription is kept whatever its size.
const (
	maxEarlier      = 20
	maxEarlierBytes = 32 << 10
)

// Subscription returns the webhook's current subscription.
func (w *Webhook) Subscription() Subscription {
	since := w.SubscribedAt
	if since == 0 { // any change by an older release may have changed the subscription
		since = w.UpdatedAt*1000 + 999
	}
	return Subscription{Since: since, Events: w.Events, Channels: w.Channels, Filter: w.Filter, Off: !w.Active}
}

// Subscriptions returns all known subscriptions of the webhook, oldest first. The last one is the current one.
func (w *Webhook) Subscriptions() []Subscription {
	return append(slices.Clip(w.Earlier), w.Subscription())
}

// EverFiltered reports whether one of the webhook's known subscriptions has a filter.
func (w *Webhook) EverFiltered() bool {
	return w.Filter != "" || slices.ContainsFunc(w.Earlier, func(s Subscription) bool { return s.Filter != "" })
}

// RecordSubscription sets SubscribedAt and Earlier for a change at the time now (unix ms). was is the webhook before
// the change, or nil if it is new.
func (w *Webhook) RecordSubscription(was *Webhook, now int64) {
	if was == nil {
		w.SubscribedAt, w.Earlier = now, nil
		return
	}
	old, next := was.Subscription(), w.Subscription()
	if slices.Equal(old.Events, next.Events) && slices.Equal(old.Channels, next.Channels) && old.Filter == next.Filter &&
		old.Off == next.Off {
		w.SubscribedAt, w.Earlier = old.Since, was.Earlier
		return
	}
	all := was.Subscriptions()
	first, size := len(all)-1, old.size()
	for ; first > 0 && len(all)-first < maxEarlier; first-- {
		if size += all[first-1].size(); size > maxEarlierBytes {
			break
		}
	}
	w.SubscribedAt, w.Earlier = max(now, old.Since), all[first:]
}

func (s *Subscription) size() int {
	n := len(s.Filter) + len(s.OffReason)
	for _, name := range slices.Concat(s.Events, s.Channels) {
		n += len(name)
	}
	return n
}

// Created returns when the webhook was created, in unix ms. exact is false if its first subscription is not known. The
// time is then rounded down to seconds.
func (w *Webhook) Created() (at int64, exact bool) {
	const creating = 2000 // ms from CreatedAt to the first subscription, at most
	if first := w.Subscriptions()[0].Since; first < w.CreatedAt*1000+creating {
		return first, true
	}
	return w.CreatedAt * 1000, false
}

// TimeOff returns when the webhook was first switched off and when it was last switched on again, as far as that is
// known (unix ms). Each is 0 if it has not happened.
func (w *Webhook) TimeOff() (firstOff, lastOn int64) {
	wasOff := false
	for _, s := range w.Subscriptions() {
		if s.Off && firstOff == 0 {
			firstOff = s.Since
		}
		if wasOff && !s.Off {
			lastOn = s.Since
		}
		wasOff = s.Off
	}
	return firstOff, lastOn
}
