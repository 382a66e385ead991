package attention

import (
	"net/url"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/health/concern"
)

// This file has the pages of the admin UI that concerns link to.

const (
	inboundPage  = "/webhooks/inbound"
	keysPage     = "/webhooks/keys"
	typesPage    = "/webhooks/event-types"
	eventsPage   = "/webhooks/events"
	problemsPage = "/webhooks?status=problem"
)

func webhookPage(w *relay.Webhook) string  { return "/webhooks/" + w.ID }
func failuresPage(w *relay.Webhook) string { return webhookPage(w) + "/failures" }

// pageOfType returns the page with the events of a type. A pattern stands for an inbound endpoint.
func pageOfType(eventType string) string {
	if strings.HasSuffix(eventType, "*") {
		return inboundPage
	}
	return eventsPage + "?event=" + url.QueryEscape(eventType)
}

// Link returns the page that shows the cause of a state.
func (c *Condition) Link() string {
	switch {
	case c.Plugin != "":
		name, _, _ := strings.Cut(c.Plugin, "@")
		return "/webhooks/plugins/" + name
	case c.Wait == relay.WaitFilterFailing:
		return failuresPage(c.Webhook)
	}
	return webhookPage(c.Webhook)
}

// LinkIn returns the link of a concern for a reader who may have selected another tenant.
func LinkIn(tenant string, c *concern.Concern) string {
	separator := "?"
	if strings.Contains(c.Link, "?") {
		separator = "&"
	}
	return c.Link + separator + "tenant=" + tenant
}
