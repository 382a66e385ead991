package importer

import (
	"strings"

	"github.com/omnisales/edgerelay/relay/webhooks/destination"
	"github.com/omnisales/edgerelay/sdk/client"
)

// matcher finds the webhooks of earlier imports. The description of an imported webhook ends with a mark such as
// [svix ep_1srOrx2ZWZBpBUvZwXKQmoEYga2]. A webhook without a mark, which somebody created by hand, is the endpoint's if
// it has the same customer and URL.
type matcher struct {
	system string
	marked map[identity]*client.Webhook
	byURL  map[identity][]*client.Webhook
}

// identity is a customer with the id or the URL of an endpoint. Ids are unique only within a customer.
type identity struct{ customer, endpoint string }

func newMatcher(system string, existing []*client.Webhook) *matcher {
	m := &matcher{system: system, marked: map[identity]*client.Webhook{}, byURL: map[identity][]*client.Webhook{}}
	for _, w := range existing {
		if id := m.markOf(w.Description); id != "" {
			m.marked[identity{w.Customer, id}] = w
		} else {
			key := identity{w.Customer, destination.EncodeURL(w.URL)}
			m.byURL[key] = append(m.byURL[key], w)
		}
	}
	return m
}

// describe returns the description of a new webhook.
func (m *matcher) describe(w *Webhook) string {
	mark := "[" + m.system + " " + w.ID + "]"
	text := ""
	if w.Fields.Description != nil {
		text = strings.TrimSpace(*w.Fields.Description)
	} else if len(w.Name) > maxName {
		text = w.Name
	}
	return strings.TrimSpace(shorten(text, maxDescription-len(mark)-1) + " " + mark)
}

// markOf returns the id in a description's mark, or "".
func (m *matcher) markOf(description string) string {
	start := strings.LastIndex(description, "["+m.system+" ")
	if start < 0 {
		return ""
	}
	id, _, ended := strings.Cut(description[start+len(m.system)+2:], "]")
	if !ended {
		return ""
	}
	return id
}

// match sets the result Exists for endpoints that have a webhook already. Marks come first, so that of two endpoints with
// the same URL each finds its own webhook.
func (m *matcher) match(list []*WebhookResult) {
	for _, w := range list {
		if found := m.marked[identity{w.Customer, w.SourceID}]; found != nil {
			w.exists(found)
		}
	}
	for _, w := range list {
		key := identity{w.Customer, destination.EncodeURL(w.URL)}
		if same := m.byURL[key]; w.Result == New && len(same) > 0 {
			w.exists(same[0])
			m.byURL[key] = same[1:]
		}
	}
}

func (w *WebhookResult) exists(as *client.Webhook) {
	w.Result, w.ID, w.Reason = Exists, as.ID, ""
	if as.IsActive && as.Filter != closed { // somebody has done the notes
		w.SwitchedOff, w.SwitchOn = false, ""
	}
}
