package cli

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay/events/catalogue"
	"github.com/omnisales/edgerelay/sdk/client"
)

// Losses describes what a change removes. It has names and numbers, but no value that may be a secret.
type Losses []string

// Add adds the parts of a setting that a change removes, if there are any.
func (l *Losses) Add(setting string, removed []string, remedy string) {
	if len(removed) > 0 {
		*l = append(*l, fmt.Sprintf("this change removes %s from %s; %s", strings.Join(removed, ", "), setting, remedy))
	}
}

// AddList adds the entries that the list of a flag leaves out. An empty list is not given, or is cleared on purpose.
func (l *Losses) AddList(setting string, stored, given []string) {
	if len(given) > 0 {
		l.Add(setting, MissingEntries(setting, stored, given), "the flag replaces the whole list")
	}
}

// MissingEntries returns the stored entries of a setting that a new list doesn't cover.
func MissingEntries(setting string, stored, given []string) []string {
	return slices.DeleteFunc(slices.Clone(stored), func(entry string) bool {
		covers := func(pattern string) bool { return catalogue.PatternMatches(pattern, entry) }
		return slices.Contains(given, entry) || strings.HasSuffix(setting, "events") && slices.ContainsFunc(given, covers)
	})
}

// AddObject is AddList for the fields of a struct.
func (l *Losses) AddObject(setting string, stored, given any) {
	if fields := fieldsOf(given); len(fields) > 0 {
		l.Add(setting, missingFields("", fieldsOf(stored), fields), "the flags replace the whole setting")
	}
}

func fieldsOf(object any) (fields map[string]any) {
	text, _ := json.Marshal(object) // the request reports a value that can't be encoded
	_ = json.Unmarshal(text, &fields)
	return fields
}

// filledIn has the values of auth and signature that the node sets again if a request leaves them out.
var filledIn = map[string]any{
	"credentials_in": "header", "jwt.algorithm": "RS256",
	"content": "{body}", "algorithm": "hmac-sha256", "encoding": "hex", "secret_encoding": "text",
}

func missingFields(prefix string, stored, given map[string]any) (missing []string) {
	for _, name := range slices.Sorted(maps.Keys(stored)) {
		path := prefix + name
		switch value := stored[name].(type) {
		case map[string]any:
			members, _ := given[name].(map[string]any)
			missing = append(missing, missingFields(path+".", value, members)...)
		case []any:
			entries, _ := given[name].([]any)
			for _, entry := range value {
				if text, ok := entry.(string); ok && !slices.Contains(entries, entry) {
					missing = append(missing, path+" "+text)
				}
			}
		default:
			if given[name] == nil && value != filledIn[path] {
				missing = append(missing, path)
			}
		}
	}
	return missing
}

// AddBurst adds a burst that somebody has chosen, if a new rate limit resets it.
func (l *Losses) AddBurst(flag string, stored, given *client.RateLimit) {
	if stored == nil || given == nil || given.PerSecond == 0 || given.Burst != 0 {
		return
	}

	if stored.Burst != defaultBurst(stored) && stored.Burst != defaultBurst(given) {
		*l = append(*l, fmt.Sprintf("this change resets the burst from %d to %d; add %s %[1]d to keep it",
			stored.Burst, defaultBurst(given), flag))
	}
}

// defaultBurst returns the number of attempts in 10 ms.
func defaultBurst(limit *client.RateLimit) int { return max(1, int(limit.PerSecond/100)) }

// AddDeletion adds the deliveries that are lost with a webhook. subject names the webhook. err is the error of the
// request for it, which must not prevent the deletion.
func (l *Losses) AddDeletion(subject string, w *client.Webhook, err error) {
	switch {
	case IsRefusal(err):
	case err != nil:
		*l = append(*l, "deleting the "+subject+" cancels its waiting deliveries, which could not be counted")
	case w.Pending+w.FailedDeliveries > 0:
		*l = append(*l, "deleting the "+subject+" "+LostDeliveries(w.Pending, w.FailedDeliveries))
	}
}

// IsRefusal reports whether a read has failed for a reason that also prevents a deletion.
func IsRefusal(err error) bool {
	e, ok := errors.AsType[*client.Error](err)
	return ok && e.Status < http.StatusTooManyRequests
}

// LostDeliveries returns the end of a sentence about a deletion.
func LostDeliveries(waiting, failed int) string {
	if waiting == 0 && failed > 0 {
		return fmt.Sprintf("discards %d failed %s", failed, Plural(failed, "delivery", "deliveries"))
	}
	return fmt.Sprintf("cancels %d waiting %s", waiting, Plural(waiting, "delivery", "deliveries")) +
		Unless(failed == 0, fmt.Sprintf(" and discards %d failed %s", failed, Plural(failed, "one", "ones")))
}
