package importer

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/sdk/client"
)

// placeholder matches what an API returns instead of a secret, such as Convoy's [REDACTED] and Outpost's whse******.
var placeholder = regexp.MustCompile(`(?i)` + strings.Join([]string{
	`(^|[\s/=])[\[<(](hidden|masked|filtered)[\]>)]`, // also within a value, but not in ?filter[hidden]=1
	`(^|[\s\[<(])redacted|^\W*(hidden|masked)\W*$`,
	`(^|\s)[\[<][a-z _-]+[\]>]$`,
	`[*•●]{3}|^[*•●]{2}$|(^|[\s_-])x{4,}$`,
	`…|\w\.\.\.|\.\.\.\w`,
}, "|"))

// withheld reports whether a source has not returned a secret.
func withheld(secret string) bool { return secret == "" || placeholder.MatchString(secret) }

// setHeaders sets the headers that edgerelay can send, and notes the others.
func (w *Webhook) setHeaders(headers map[string]string) {
	for _, name := range slices.Sorted(maps.Keys(headers)) {
		switch value := headers[name]; {
		case strings.EqualFold(name, "Content-Type") && value == "application/json": // every request has it
		case relay.ReservedHeader(name) || !relay.ValidHeaderName(name) || !relay.ValidHeaderValue(value):
			w.switchOff("make sure that the receiver does not need it", "header %s, which a webhook can't have", name)
		case withheld(value):
			w.withholdHeader(name)
		default:
			continue
		}
		delete(headers, name)
	}
	w.Fields.Headers = headers
}

func (w *Webhook) withholdHeader(name string) {
	w.switchOff(doHeaders, "header %s, whose value the other system does not return", name)
}

// Limits of a webhook.
const (
	minRate    = 0.001 // per second
	maxRate    = 10_000
	maxBurst   = 10_000
	maxTimeout = 120 // seconds
)

// limitRate sets the rate limit that is closest to the source's. A burst of 0 is the default.
func (w *Webhook) limitRate(perSecond float64, burst int) {
	switch {
	case perSecond <= 0:
		return
	case perSecond < minRate:
		w.switchOff("make sure that the receiver can take one request in 1000 seconds", "rate limit of %.2g per second", perSecond)
	case perSecond > maxRate:
		w.leaveOut("the webhook has the highest limit, 10000; for none, "+doUpdate+"--clear rate-limit", "rate limit of %.0f per second", perSecond)
	}
	w.Fields.RateLimit = &client.RateLimit{PerSecond: min(max(perSecond, minRate), maxRate), Burst: min(burst, maxBurst)}
}

// eventsUnknown notes that the field with the event types is missing. A webhook must have event types, so it has *
// while it is blocked.
func (w *Webhook) eventsUnknown(field string) {
	w.Fields.Events = append(w.Fields.Events, "*")
	w.gaps = append(w.gaps, gap{field, "is missing, so the event types are unknown; the webhook has * in their place"})
}

// addEvents adds event types of a source that has no patterns. There, order.* is a name like any other.
func (w *Webhook) addEvents(names ...string) {
	for _, name := range names {
		if name != "*" && strings.Contains(name, "*") {
			w.block(doEvents, "event type %s, which is not a pattern in the other system", name)
		}
	}
	w.Fields.Events = append(w.Fields.Events, names...)
}
