package client

import (
	"context"
	"encoding/json"
	"net/http"
)

// Plan lists the requests that make a tenant match a configuration.
type Plan struct {
	Answer `json:"-"`

	Tenant   string     `json:"store"`
	Steps    []PlanStep `json:"steps"`
	Previews []Preview  `json:"previews"`
	LeftOut  int        `json:"left_out"` // the number of missing previews
}

// PlanStep is one request of a Plan.
type PlanStep struct {
	Action  string          `json:"action"` // create update delete pin
	Kind    string          `json:"kind"`   // settings event_type inbound plugin webhook
	Name    string          `json:"name"`
	ID      string          `json:"id,omitempty"`    // of a stored webhook
	Field   string          `json:"field,omitempty"` // of the configuration, such as webhooks[2]
	Changes []Change        `json:"changes,omitempty"`
	Body    json.RawMessage `json:"body,omitempty"` // of the request; it may contain secrets
	ETag    string          `json:"etag,omitempty"` // for IfMatch
}

// PlanConfiguration compares a configuration with the tenant. It is any value that encodes to the body of
// POST /api/plan. Nothing is sent or stored.
func (c *Client) PlanConfiguration(ctx context.Context, configuration any) (*Plan, error) {
	k := call{method: http.MethodPost, path: "/api/plan", timeout: pushTimeout, idempotent: true}
	return one[Plan](ctx, c, k, configuration)
}
