// Package importer moves event types and webhooks from Svix, Convoy or Hookdeck Outpost to edgerelay. ReadSvix,
// ReadConvoy and ReadOutpost read an account, NewReport compares it with what edgerelay has, and Report.Apply creates
// what is missing.
package importer

import (
	"encoding/json"
	"fmt"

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
}

// Note is a setting that was left out, because edgerelay has nothing like it, and what to do about it.
type Note struct {
	LeftOut string `json:"left_out"`
	ToDo    string `json:"to_do"`
}

func (w *Webhook) leaveOut(toDo, leftOut string, values ...any) {
	w.Notes = append(w.Notes, Note{LeftOut: fmt.Sprintf(leftOut, values...), ToDo: toDo})
}

const (
	doMetadata = "keep it in your own database, with the webhook's id"
	doPlugin   = "write it as a plugin, and run edgerelay webhooks update WEBHOOK --plugin NAME"
)
