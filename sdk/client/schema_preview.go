package client

import (
	"context"
	"net/http"
)

// SchemaPreview tells how many of the newest stored events of a type a schema would refuse.
type SchemaPreview struct {
	Answer `json:"-"`

	Checked  int            `json:"checked"`
	Refused  int            `json:"refused"`   // of those that were checked
	Skipped  int            `json:"skipped"`   // because their data is not stored
	TimedOut bool           `json:"timed_out"` // older events were left out
	Reasons  []SchemaReason `json:"reasons"`   // the ten most frequent ones
}

// SchemaReason is a reason why a schema would refuse events.
type SchemaReason struct {
	Message string `json:"message"`
	Events  int    `json:"events"`
	EventID string `json:"event_id"` // of the newest one
}

// PreviewEventType checks stored events against the schema that a type would have after PutEventType. Nothing is
// stored.
func (c *Client) PreviewEventType(ctx context.Context, name string, f EventTypeFields) (*SchemaPreview, error) {
	body := struct {
		Name string `json:"name"`
		EventTypeFields
	}{name, f}

	request := call{method: http.MethodPost, path: "/api/event-types/preview", idempotent: true}
	return one[SchemaPreview](ctx, c, request, body)
}
