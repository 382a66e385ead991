package relay

import (
	"cmp"
	"encoding/json"
	"maps"
	"reflect"
	"slices"
)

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

// RequestHistory tells with which settings a webhook's attempts were made. An attempt stores only the Version.
type RequestHistory struct {
	Version uint32            `json:"version,omitempty"` // counts the changes of RequestSettings
	Since   int64             `json:"since"`             // unix ms; the settings of earlier attempts are not known
	Earlier []RequestSettings `json:"earlier,omitempty"` // the last versions before Version, oldest first
}

// RequestSettings has the settings of a webhook that show in its requests, without secrets.
type RequestSettings struct {
	URL       string     `json:"url"` // masked
	Method    string     `json:"method,omitempty"`
	Format    string     `json:"format,omitempty"`
	Headers   []string   `json:"headers,omitempty"` // names, including those of the authentication
	Signature *Signature `json:"signature,omitempty"`
	Batch     *Batch     `json:"batch,omitempty"` // only Format, Body and Path

	SignatureHeaders string `json:"signature_headers,omitempty" since:"11"`

	// URLReplaced is set if the next version has another URL. The difference may be in a masked part.
	URLReplaced bool `json:"url_replaced,omitempty"`
}

// sinceCreation is a RequestHistory.Since that covers all attempts, whatever the clocks say.
const sinceCreation = 1

// maxRequestHistory limits RequestHistory.Earlier, in bytes of JSON. The newest entry is kept whatever its size.
const maxRequestHistory = 16 << 10

// requestSettings returns the current settings. The URL is not masked.
func (w *Webhook) requestSettings() RequestSettings {
	s := RequestSettings{
		URL:       w.URL,
		Method:    w.Method,
		Format:    w.Format,
		Headers:   append(slices.Sorted(maps.Keys(w.Headers)), w.Auth.Headers()...),
		Signature: clone(w.Signature),

		SignatureHeaders: w.SignatureHeaders,
	}
	if w.SignatureHeaders == OnlyOmniSales && w.PublicKey != "" {
		s.SignatureHeaders = "" // webhook-signature has the Ed25519 signature
	}
	if s.Signature != nil {
		s.Signature.Secret = nil
	}
	if w.Batch != nil {
		s.Batch = &Batch{Format: w.Batch.Format, Body: w.Batch.Body, Path: w.Batch.Path}
	}
	return s
}

// requestsKnownSince returns the start of the history. Without one, any change may have been one of the URL.
func (w *Webhook) requestsKnownSince() int64 {
	if w.UpdatedAt == w.CreatedAt { // never changed
		return cmp.Or(w.Requests.Since, sinceCreation)
	}

	const margin = 2 // seconds; UpdatedAt is rounded down, and is set before the change is committed
	return cmp.Or(w.Requests.Since, (w.UpdatedAt+margin)*1000)
}

// NextRequestHistory returns the webhook's history after a change at the time now (unix ms). was is the webhook before
// the change, or nil if it is new. Both must have their URLs decrypted.
func (w *Webhook) NextRequestHistory(was *Webhook, now int64, maskURL func(string) string) RequestHistory {
	if was == nil {
		return RequestHistory{Since: sinceCreation}
	}

	h := was.Requests
	h.Since = min(was.requestsKnownSince(), now)
	old := was.requestSettings()
	if reflect.DeepEqual(old, w.requestSettings()) {
		return h
	}

	old.URL = maskURL(old.URL)
	old.URLReplaced = was.URL != w.URL
	h.Version++
	h.Earlier = append(slices.Clip(h.Earlier), old)

	for len(h.Earlier) > 1 {
		encoded, _ := json.Marshal(h.Earlier) // cannot fail for these types
		if len(encoded) <= maxRequestHistory {
			break
		}
		h.Earlier = h.Earlier[1:]
	}
	return h
}

// AtAttempt returns the webhook with the RequestSettings of an attempt, or w and false if they are not known. The
// result is only for showing the request, because it may lack secrets.
func (w *Webhook) AtAttempt(a *Attempt) (past *Webhook, known bool) {
	earlier := w.Requests.Earlier
	changes := int(w.Requests.Version) - int(a.RequestVersion)
	switch {
	case a.StartedAt < w.requestsKnownSince(), changes < 0, changes > len(earlier):
		return w, false
	case changes == 0:
		return w, true
	}

	earlier = earlier[len(earlier)-changes:]
	past = w.withRequestSettings(earlier[0])
	if slices.ContainsFunc(earlier, func(s RequestSettings) bool { return s.URLReplaced }) {
		past.URL = earlier[0].URL
	}
	return past, true
}

// withRequestSettings returns a copy of the webhook with other settings, except for the URL.
func (w *Webhook) withRequestSettings(s RequestSettings) *Webhook {
	past := clone(w)
	past.Method = s.Method
	past.Format = s.Format
	past.Signature = s.Signature
	past.SignatureHeaders = s.SignatureHeaders
	past.PublicKey = ""
	past.Batch = s.Batch
	past.Auth = nil

	past.Headers = map[string]Sealed{}
	for _, name := range s.Headers {
		past.Headers[name] = Sealed{}
	}
	return past
}

// DeletedWebhook is what remains of a deleted webhook until its events expire, so that events and the log of attempts
// still say where deliveries went. It has no field for a secret.
type DeletedWebhook struct {
	Ordinal   uint32 `json:"ordinal"`
	Tenant    uint32 `json:"store"`
	ID        string `json:"id"`
	Customer  string `json:"customer,omitempty"`
	Name      string `json:"name"`
	DeletedAt int64  `json:"deleted_at"` // unix ms

	Last     RequestSettings `json:"last"`
	Requests RequestHistory  `json:"requests"`
}

// Remains returns what is kept of the webhook if it is deleted at the time now (unix ms).
func (w *Webhook) Remains(now int64, maskURL func(string) string) *DeletedWebhook {
	d := &DeletedWebhook{
		Ordinal:   w.Ordinal,
		Tenant:    w.Tenant,
		ID:        w.ID,
		Customer:  w.Customer,
		Name:      w.Name,
		DeletedAt: now,
		Last:      w.requestSettings(),
		Requests:  w.Requests,
	}
	d.Last.URL = maskURL(w.URL)
	d.Requests.Since = w.requestsKnownSince()
	return d
}

// ForLog returns a webhook that is only good for showing past attempts.
func (d *DeletedWebhook) ForLog() *Webhook {
	w := &Webhook{
		Ordinal:  d.Ordinal,
		Tenant:   d.Tenant,
		ID:       d.ID,
		Customer: d.Customer,
		Name:     d.Name,
		URL:      d.Last.URL,
		Requests: d.Requests,
		Deleted:  true,
	}
	return w.withRequestSettings(d.Last)
}
