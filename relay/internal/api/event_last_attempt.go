package api

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// lastAttemptJSON tells how the last attempt of a delivery ended. Lists leave it out.
type lastAttemptJSON struct {
	LastAttemptAt any          `json:"last_attempt_at"`
	Error         *string      `json:"error"`
	Excerpt       *string      `json:"response_excerpt"`
	Waiting       *waitingJSON `json:"waiting"`
}

// maxCause is the length of a response's first line in the cause of a problem, in characters.
const maxCause = 120

func firstCharacters(text string, limit int) string {
	for i := range text {
		if limit--; limit < 0 {
			return text[:i]
		}
	}
	return text
}

// failureTexts has the text for each code at the start of an attempt's error, and whether the details that follow the
// code add something for the reader.
var failureTexts = map[string]struct {
	text     string
	detailed bool
}{
	"connection_failed":   {"the connection failed", true},
	"connection_refused":  {"the connection was refused", false},
	"connection_reset":    {"the receiver closed the connection", false},
	"destination_refused": {"the address is not allowed", true},
	"dns":                 {"the host name was not found", true},
	"given_up":            {"it was given up", false},
	"expired":             {"the retention ended before it was delivered", false},
	"internal":            {"internal error", true},
	"plugin":              {"a plugin failed", true},
	"protocol":            {"the response was not valid HTTP", true},
	"proxy":               {"the egress proxy failed", true},
	"timeout":             {"the receiver did not answer in time", false},
	"tls":                 {"the TLS connection failed", true},
	"token":               {"there is no access token", true},
}

// describeFailure returns why an attempt failed, as a part of a sentence, such as "HTTP 401".
func describeFailure(statusCode int, err string) string {
	code, detail, _ := strings.Cut(err, ": ")
	if number, ok := strings.CutPrefix(code, "status_"); ok {
		return "HTTP " + number
	}
	if strings.HasPrefix(code, relay.RuleError) {
		return fmt.Sprintf("HTTP %d (%s)", statusCode, cmp.Or(detail, code))
	}
	known, ok := failureTexts[code]
	switch {
	case ok && known.detailed && detail != "":
		return known.text + " (" + detail + ")"
	case ok:
		return known.text
	case err == "" && statusCode != 0:
		return fmt.Sprint("HTTP ", statusCode)
	}
	return err
}

// causeOf returns why an attempt failed, with the start of the response: "HTTP 401: Invalid signature".
func causeOf(statusCode int, err string, excerpt *string) string {
	cause := describeFailure(statusCode, err)
	if excerpt != nil {
		if text := firstCharacters(errorText(*excerpt), maxCause); text != "" {
			cause += ": " + text
		}
	}
	return capitalized(cause)
}

// errorText returns what a response says about an error: a common field of a JSON object, or else its first line. It
// returns "" for a web page, whose first line says nothing.
func errorText(response string) string {
	var object map[string]any
	if json.Unmarshal([]byte(response), &object) == nil {
		for _, name := range []string{"message", "detail", "error_description", "error", "title"} {
			value := object[name]
			if inner, ok := value.(map[string]any); ok {
				value = inner["message"]
			}
			if text, ok := value.(string); ok && text != "" {
				response = text
				break
			}
		}
	}
	if strings.HasPrefix(response, "<") {
		return ""
	}
	line, _, _ := strings.Cut(response, "\n")
	return strings.TrimSpace(line)
}

func capitalized(text string) string {
	_, size := utf8.DecodeRuneInString(text)
	return strings.ToUpper(text[:size]) + text[size:]
}

// addLastAttempts adds the result of the last attempt to the first deliveries of an event, and why the unfinished ones
// wait. All others have the fields that need no further reads.
func (j *eventJSON) addLastAttempts(r *request, f foundEvent, deliveries []state.Delivery) error {
	newest, err := state.LatestDetails(f.reader, f.event.Sequence)
	if err != nil {
		return err
	}
	shown := deliveries[:min(shownDeliveries, len(deliveries))]
	webhooks := make([]uint32, len(shown))
	for i, d := range shown {
		webhooks[i] = d.Webhook
	}
	last, err := state.LastAttempts(f.reader, f.event.Sequence, newest, webhooks)
	if err != nil {
		return err
	}
	if !r.readsLogs() {
		for _, a := range last {
			a.Error = errorCode(a.Error)
		}
	}
	reasons := newWaitingReasons(r, f, deliveries...)
	for i, d := range deliveries {
		item := &j.Deliveries[i]
		item.lastAttemptJSON = &lastAttemptJSON{}
		if i < len(shown) {
			if err := item.addLastAttempt(r, f, d, last[d.Webhook], newest); err != nil {
				return err
			}
			if !r.readsLogs() {
				item.hideLogs()
			}
		}
		if item.Waiting, err = reasons.of(d, item, last[d.Webhook], i < len(shown)); err != nil {
			return err
		}
	}
	return nil
}

// hideLogs leaves out what only the logs show.
func (j *deliveryJSON) hideLogs() {
	if j.Excerpt = nil; j.Error != nil {
		j.Error = new(errorCode(*j.Error))
	}
}

// errorCode returns the code at the start of an attempt's error.
func errorCode(err string) string {
	code, _, _ := strings.Cut(err, ": ")
	return code
}

func (j *deliveryJSON) addLastAttempt(r *request, f foundEvent, d state.Delivery, a *relay.Attempt, newest map[uint32]uint64) error {
	var details *relay.AttemptDetails
	if logIndex, ok := newest[d.Webhook]; ok {
		var err error
		if details, err = detailsAt(f.reader, logIndex); err != nil {
			return err
		}
		if details != nil {
			maskStored(r.opt.Keyring, r.opt.Registry.Webhook(d.Webhook), details)
			j.Plugins = newPluginRunsJSON(details.Plugins)
		}
		if a != nil && a.LogIndex != logIndex {
			details = nil // they belong to an earlier attempt
		}
	}
	if a == nil {
		return j.addFailure(f, d)
	}
	j.LastAttemptAt, j.Excerpt = at(a.StartedAt), r.responseExcerpt(d.Webhook, details)
	j.setResult(a.StatusCode, a.Error)
	return nil
}

// addFailure takes the result from the dead-letter queue, which keeps it for longer than the log of attempts.
func (j *deliveryJSON) addFailure(f foundEvent, d state.Delivery) error {
	if d.State != relay.Dead {
		return nil
	}
	id := relay.FailureID(f.event.Store, f.event.OrderingKey, f.event.ID, d.Webhook)
	failure, err := state.LoadFailure(f.reader, d.Webhook, id)
	if failure != nil {
		j.LastAttemptAt = at(failure.FailedAt)
		j.setResult(failure.StatusCode, failure.Error)
	}
	return err
}

func (j *deliveryJSON) setResult(statusCode int, err string) {
	j.ResponseCode, j.Error = orNull(statusCode), orNull(err)
}

// maxCodeLookups limits the deliveries of a page whose response code has to be looked up.
const maxCodeLookups = 500

// addResponseCodes adds the response code of the last attempt to the unfinished deliveries of an event in a list. All
// others have it.
func (j *eventJSON) addResponseCodes(reader state.Reader, l *listed, lookups *int) error {
	var webhooks []uint32
	for i, d := range l.deliveries[:len(j.Deliveries)] {
		if !d.State.Terminal() && d.Attempts > 0 && j.Deliveries[i].ResponseCode == nil && len(webhooks) < *lookups {
			webhooks = append(webhooks, d.Webhook)
		}
	}
	if len(webhooks) == 0 {
		return nil
	}
	*lookups -= len(webhooks)
	newest, err := state.LatestDetails(reader, l.Sequence)
	if err != nil {
		return err
	}
	last, err := state.LastAttempts(reader, l.Sequence, newest, webhooks)
	if err != nil {
		return err
	}
	for i, d := range l.deliveries[:len(j.Deliveries)] {
		if a := last[d.Webhook]; a != nil {
			j.Deliveries[i].ResponseCode = orNull(a.StatusCode)
		}
	}
	return nil
}
