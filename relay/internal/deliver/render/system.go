package render

import (
	"encoding/json"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/omnisales/edgerelay/relay"
)

// systemData has the fields of all system events: see package systemevent.
type systemData struct {
	Webhook    string `json:"webhook_id"`
	Name       string `json:"webhook_name"`
	Customer   string `json:"customer"`
	Reason     string `json:"reason"`
	Event      string `json:"event"`
	EventID    string `json:"event_id"`
	Error      string `json:"last_error"`
	Failed     int    `json:"failed_deliveries"`
	WillResend int    `json:"will_resend_count"`
	AtLeast    bool   `json:"at_least"`
	First      string `json:"first_failed_at"`
	Last       string `json:"last_failed_at"`
	DownFor    int64  `json:"down_seconds"`
	Since      string `json:"down_since"`
	Examples   []struct {
		Event   string `json:"event"`
		EventID string `json:"event_id"`
	} `json:"examples"`
}

// Read returns the message about an event, from its JSON. ui is the address of the admin UI, or "" if it is unknown.
func Read(event []byte, ui string) *Message {
	var e struct {
		ID    string          `json:"id"`
		Event string          `json:"event"`
		Data  json.RawMessage `json:"data"`
	}
	if json.Unmarshal(event, &e) != nil || e.Event == "" {
		return general("event", event) // a plugin has replaced the event
	}
	m := about(e.Event, e.Data, ui)
	if strings.HasPrefix(e.ID, relay.TestEventPrefix) { // people don't see the header that marks a test
		m.Title = "[Test] " + m.Title
	}
	return m
}

// needsAttention is the only system event that is not about one webhook.
const needsAttention = "delivery.needs_attention"

// about returns the message about an event with a type and data.
func about(event string, data []byte, ui string) *Message {
	var d systemData
	if json.Unmarshal(data, &d) != nil || d.Webhook == "" && event != needsAttention {
		return general(event, data)
	}
	if d.Customer != "" {
		d.Name += " (customer " + d.Customer + ")"
	}
	m := describe(event, &d)
	if m == nil {
		return general(event, data)
	}
	m.Title = shorten(m.Title)
	for i, l := range m.Lines {
		m.Lines[i] = shorten(l)
	}
	if ui != "" && event == needsAttention {
		m.Link = strings.TrimSuffix(ui, "/") + "/webhooks/overview"
	} else if ui != "" {
		m.Link = PageOf(ui, d.Webhook, d.Failed > 0 || event == "delivery.dead")
	}
	return m
}

// PageOf returns the address of a webhook's page in the admin UI, or of the list of its failed deliveries.
func PageOf(ui, webhook string, failures bool) string {
	page := strings.TrimSuffix(ui, "/") + "/webhooks/" + url.PathEscape(webhook)
	if failures {
		page += "/failures"
	}
	return page
}

// describe returns the message about a system event, or nil for other events.
func describe(event string, d *systemData) *Message {
	switch event {
	case needsAttention:
		return &Message{Title: "Events need attention", Lines: strings.Split(sentence(d.Reason), "\n")}
	case "webhook.failing":
		return &Message{Title: d.Name + " is failing", Lines: nonEmpty(sentence(d.Reason), after("Last error: ", d.Error))}
	case "webhook.recovered":
		down := time.Duration(d.DownFor) * time.Second
		return &Message{Title: d.Name + " works again", Lines: []string{"It was down for " + Duration(down) + ", since " + clock(d.Since) + "."}}
	case "webhook.deliveries_failed":
		m := &Message{Title: d.Name + ": " + countOf(d.Failed), Lines: nonEmpty(sentence(d.Reason))}
		if d.AtLeast {
			m.Title = d.Name + ": at least " + countOf(d.Failed)
			m.Lines = append(m.Lines, "Between "+clock(d.First)+" and "+clock(d.Last)+".")
		} else if d.Failed > 1 {
			m.Lines = append(m.Lines, "First at "+clock(d.First)+", last at "+clock(d.Last)+".")
		}
		if d.WillResend > 0 {
			m.Lines = append(m.Lines, fmt.Sprint(d.WillResend, " will be resent automatically."))
		}
		for _, x := range d.Examples {
			m.Lines = append(m.Lines, "• "+x.Event+" "+x.EventID)
		}
		return m
	case "delivery.dead":
		return &Message{Title: "A delivery to " + d.Name + " has failed", Lines: nonEmpty(d.Event+" "+d.EventID, sentence(d.Reason), after("Last error: ", d.Error))}
	}
	return nil
}

func countOf(n int) string {
	if n == 1 {
		return "1 delivery has failed"
	}
	return fmt.Sprintf("%d deliveries have failed", n)
}

func nonEmpty(lines ...string) []string {
	return slices.DeleteFunc(lines, func(l string) bool { return l == "" })
}

func after(label, text string) string {
	if text == "" {
		return ""
	}
	return label + text
}

var timestamp = regexp.MustCompile(`\b\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ`)

// sentence returns a text that begins with a capital letter and ends with a full stop, with times as people write them.
func sentence(text string) string {
	text = timestamp.ReplaceAllStringFunc(text, clock)
	first, size := utf8.DecodeRuneInString(text)
	if size == 0 {
		return ""
	}
	return string(unicode.ToUpper(first)) + strings.TrimSuffix(text[size:], ".") + "."
}

// clock returns a time of an event as people write it.
func clock(at string) string {
	t, err := time.Parse(time.RFC3339, at)
	if err != nil {
		return at
	}
	return t.UTC().Format("2006-01-02 15:04:05 UTC")
}

// Duration returns a duration in its two largest units, such as 2 h 5 min.
func Duration(d time.Duration) string {
	units := []struct {
		name string
		size time.Duration
	}{{"d", 24 * time.Hour}, {"h", time.Hour}, {"min", time.Minute}, {"s", time.Second}}
	for i, u := range units[:len(units)-1] {
		if d < u.size {
			continue
		}
		text := fmt.Sprintf("%d %s", d/u.size, u.name)
		if next := units[i+1]; d%u.size >= next.size {
			text += fmt.Sprintf(" %d %s", d%u.size/next.size, next.name)
		}
		return text
	}
	return fmt.Sprintf("%d s", d/time.Second)
}
