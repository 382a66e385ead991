// Package inbounds serves inbound endpoints: their settings below /api/inbound, and the requests of providers below
// /in.
package inbounds

import (
	"context"
	"fmt"
	"math"
	"time"

	"golang.org/x/sync/singleflight"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/audit"
	"github.com/omnisales/edgerelay/relay/internal/api/dryrun"
	"github.com/omnisales/edgerelay/relay/internal/api/events"
	"github.com/omnisales/edgerelay/relay/internal/api/publishing"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/cputurn"
	"github.com/omnisales/edgerelay/relay/internal/inbound"
)

// Path is followed by a slash and an endpoint's id in its URL.
const Path = "/in"

// Options has the parts and settings of a node that only inbound endpoints need.
type Options struct {
	Endpoints *inbound.Endpoints
	// Requests returns the last requests of all nodes. metadata.Group.InboundRequests implements it.
	Requests func(ids []string, limit int) map[string][]inbound.Record
	URL      string // under which providers reach the node; "": unknown
	Address  string // at which the node serves only inbound endpoints; "": none
	Cores    *cputurn.Cores
	Plugins  PluginHost
}

// Service has what the handlers need besides the request.
type Service struct {
	CountRefused func(e *inbound.Endpoint, code string)

	Options
	Meta          Writer
	Intake        Intake
	Kept          Releaser
	Events        events.Finder
	Publishes     publishing.PublishMetrics // nil: publishes are not measured
	Lease         Lease
	Now           func() time.Time
	MaxEventBytes int
	DryRuns       dryrun.PluginHost

	loading   singleflight.Group // of plugin versions that requests wait for
	addingKey singleflight.Group // by endpoint id
}

// Writer changes inbound endpoints and adds their event types. metadata.Changes implements it.
type Writer interface {
	PutInbound(ctx context.Context, in *relay.Inbound) error
	DeleteInbound(ctx context.Context, in *relay.Inbound) error
	PutEventType(ctx context.Context, t *relay.EventType) error
}

// Lease tells whether the endpoints in memory are current. metadata.Group implements it.
type Lease interface {
	CheckLease() error
}

// Intake publishes events. intake.Intake implements it.
type Intake interface {
	PublishInbound(ctx context.Context, events []*relay.Event, kept []byte) []relay.PublishResult
	DeliveredSize(e *relay.Event) int
}

// Handler serves inbound endpoints.
type Handler struct {
	*web.Request
	*Service
}

// For returns the handler of a request.
func (s *Service) For(r *web.Request) Handler { return Handler{r, s} }

// List serves GET /api/inbound.
func (h Handler) List() error {
	all := h.Endpoints.Of(h.Tenant)
	var ids []string
	for _, e := range all {
		ids = append(ids, e.ID)
	}
	requests := h.Requests(ids, 1)
	kept := h.countKept(all...)

	name := func(e *inbound.Endpoint) string { return e.Name }
	toJSON := func(e *inbound.Endpoint) endpointJSON { return h.newJSON(e.Inbound, requests[e.ID], kept[e.ID]) }
	return web.ListSorted(h.Request, all, name, toJSON)
}

// On returns the handler of a route for a method that gets the endpoint whose id or name is in the path.
func (s *Service) On(method func(Handler, *inbound.Endpoint) error) func(*web.Request) error {
	return func(r *web.Request) error {
		if e := s.Endpoints.ByID(r.PathID); e != nil && e.Tenant == r.Tenant {
			return method(s.For(r), e)
		}
		if e := s.Endpoints.ByName(r.Tenant, r.PathID); e != nil {
			return method(s.For(r), e)
		}
		return relay.NotFound("no such inbound endpoint; GET /api/inbound lists them")
	}
}

func (h Handler) requestsOf(id string, limit int) []inbound.Record {
	return h.Requests([]string{id}, limit)[id]
}

// Get serves GET /api/inbound/{id}.
func (h Handler) Get(e *inbound.Endpoint) error {
	h.SetETag(web.InboundTag(e.Inbound))
	return h.Succeed(200, h.newJSON(e.Inbound, h.requestsOf(e.ID, 1), h.countKept(e)[e.ID]))
}

// ListRequests serves GET /api/inbound/{id}/requests.
func (h Handler) ListRequests(e *inbound.Endpoint) error {
	items := []*requestJSON{}
	for _, r := range h.requestsOf(e.ID, math.MaxInt32) {
		items = append(items, newRequestJSON(r))
	}
	return h.Succeed(200, items)
}

// Create serves POST /api/inbound.
func (h Handler) Create() error {
	in, warnings, err := h.put(nil)
	if err != nil {
		return err
	}

	if n := h.Node.Types.CountOwn(in.Tenant, in.Name+"."); n > 0 {
		warnings = append(warnings, relay.Warning{
			Code:    "type_in_use",
			Field:   "name",
			Message: fmt.Sprintf("existing event types that the endpoint can publish, as %s.*: %d", in.Name, n),
		})
	}
	h.SetETag(web.InboundTag(in))
	return h.Succeed(201, h.newJSON(in, nil, 0), warnings...)
}

// Update serves PUT and PATCH /api/inbound/{id}.
func (h Handler) Update(e *inbound.Endpoint) error {
	if err := h.CheckIfMatch(web.InboundTag(e.Inbound)); err != nil {
		return err
	}

	in, warnings, err := h.put(e.Inbound)
	if err != nil {
		return err
	}
	h.SetETag(web.InboundTag(in))
	return h.Succeed(200, h.newJSON(in, h.requestsOf(in.ID, 1), h.countKept(e)[e.ID]), warnings...)
}

// put stores the endpoint that the request describes. old is nil for a new one.
func (h Handler) put(old *relay.Inbound) (*relay.Inbound, []relay.Warning, error) {
	body, _, err := h.Body()
	if err != nil {
		return nil, nil, err
	}
	given := newInput(h.Request, old)
	in, warnings, err := given.apply(old, body)
	if err != nil {
		return nil, nil, err
	}

	tried, err := h.tryNewPlugin(old, in, given.onFailedTrial)
	if err != nil {
		return nil, nil, err
	}

	changes := audit.ChangesOf(RecordOf(old), RecordOf(in))
	return in, append(warnings, tried...), h.Meta.PutInbound(h.Audited(in.Name, changes...), in)
}

// Delete serves DELETE /api/inbound/{id}. The endpoint's events and event types stay.
func (h Handler) Delete(e *inbound.Endpoint) error {
	if err := h.CheckIfMatch(web.InboundTag(e.Inbound)); err != nil {
		return err
	}

	if err := h.checkNoneKept(e); err != nil {
		return err
	}

	changes := audit.ChangesOf(RecordOf(e.Inbound), audit.Record{})
	if err := h.Meta.DeleteInbound(h.AtVersion(h.Audited(e.Name, changes...), e.Version), e.Inbound); err != nil {
		return err
	}
	return h.Succeed(200, map[string]string{"id": e.ID, "name": e.Name})
}
