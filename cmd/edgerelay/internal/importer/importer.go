// Package importer moves event types and webhooks from Svix, Convoy or Hookdeck Outpost to edgerelay. ReadSvix,
// ReadConvoy and ReadOutpost read an account, NewReport compares it with what edgerelay has, and Report.Apply creates
// what is missing.
//
// An import never changes silently what a receiver gets. Each field of a source is translated, or known to be harmless
// (see checked), or leaves the webhook inactive with a note (see Webhook.switchOff and Webhook.block).
package importer

import (
	"encoding/json"

	"github.com/omnisales/edgerelay/sdk/client"
)

// Account is what a source has.
type Account struct {
	System   string // svix, convoy or outpost
	Types    []Type
	Webhooks []*Webhook
}

// Type is an event type of a source.
type Type struct {
	Name        string
	Description string
	Schema      json.RawMessage // nil: none
}

// Webhook is an endpoint of a source. Values that edgerelay does not accept are still in it.
type Webhook struct {
	ID       string // of the source
	Customer string // "": of nobody in particular
	Name     string // "": the URL's host
	// Fields has the settings in the form of edgerelay's API. Events has names of the source.
	Fields client.WebhookFields
	// Refused says why the endpoint can't become a webhook, or is "".
	Refused string
	Notes   []Note

	gaps        []gap
	needsFilter bool // a note asks for a filter
}
