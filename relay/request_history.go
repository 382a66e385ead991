package relay

import (
	"cmp"
	"encoding/json"
	"maps"
	"reflect"
	"slices"
)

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
