package eventtypes

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/canonical"
	"github.com/omnisales/edgerelay/relay/events/catalogue"
	"github.com/omnisales/edgerelay/relay/events/schema"
	"github.com/omnisales/edgerelay/relay/internal/api/decode"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
)

const (
	previewEvents  = 1000
	previewReasons = 10

	// PreviewTime limits all previews of schemas in one request.
	PreviewTime = 5 * time.Second
)

// previewJSON tells how many of the newest events of a type its schema would refuse.
type previewJSON struct {
	Checked  int          `json:"checked"`
	Refused  int          `json:"refused"`
	Skipped  int          `json:"skipped"`
	TimedOut bool         `json:"timed_out"`
	Reasons  []reasonJSON `json:"reasons"`
}

type reasonJSON struct {
	Message string `json:"message"`
	Events  int    `json:"events"`
	EventID string `json:"event_id"` // of the newest one
}

// Preview serves POST /api/event-types/preview. The name is in the body, because a type's name may end in /preview.
func (h Handler) Preview() error {
	leave, err := h.EnterPreview(h.Request)
	if err != nil {
		return err
	}
	defer leave()

	in, err := h.readPreview()
	if err != nil {
		return err
	}

	return h.WhileConnected(func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, PreviewTime)
		defer cancel()

		p, unread, err := preview(ctx, h.Request, in.Type)
		if err != nil {
			return err
		}
		return h.Succeed(200, p, unread...)
	})
}

// readPreview returns the schema that a PUT with the request's body would store, or the error of that PUT.
func (h Handler) readPreview() (*Input, error) {
	body, _, err := h.Body()
	if err != nil {
		return nil, err
	}

	var name string
	err = decode.Fields(body, func(key string, raw []byte) error {
		if key != "name" {
			return nil
		}
		return decode.String(raw, key, &name, 128)
	})
	if err != nil {
		return nil, err
	}
	if err := CheckName(name); err != nil {
		return nil, err
	}

	in := &Input{Type: &relay.EventType{Tenant: h.Tenant, Name: name}}
	if old, ok := h.Node.Types.Find(h.Tenant, name); ok {
		in.Type.Sample = old.Sample
		in.Type.Schema = old.Schema
	}
	return in, in.Apply(body)
}

// preview checks the newest events of a type until ctx ends. The warnings name the partitions that cannot be read.
func preview(ctx context.Context, r *web.Request, t *relay.EventType) (*previewJSON, []relay.Warning, error) {
	p := &previewJSON{Reasons: []reasonJSON{}}
	changed := catalogue.TypeOf(t)
	recent := Recent{Tenant: t.Tenant, Types: []string{t.Name}}
	unread, err := recent.Each(ctx, r.Node.Partitions, func(e *relay.Event) error {
		if e.Data == nil {
			p.Skipped++
		} else {
			p.count(e.ID, changed.Check(e.Data, &schema.Budget{}))
		}
		return nil
	})
	if err != nil && ctx.Err() == nil && !errors.Is(err, context.DeadlineExceeded) {
		return nil, nil, err
	}

	p.TimedOut = err != nil
	slices.SortStableFunc(p.Reasons, func(a, b reasonJSON) int { return b.Events - a.Events })
	p.Reasons = p.Reasons[:min(len(p.Reasons), previewReasons)]
	return p, unread, nil
}

// These parts of a message differ between events that have the same fault.
var (
	arrayIndex  = regexp.MustCompile(`\[\d+\]`)
	otherErrors = regexp.MustCompile(` \(and \d+ more errors\)$`)
)

// count adds the result of one event. fault is nil if the schema accepts the event.
func (p *previewJSON) count(eventID string, fault *schema.ValidationError) {
	p.Checked++
	if fault == nil {
		return
	}
	p.Refused++

	path := arrayIndex.ReplaceAllString(canonical.JoinPath("data", fault.Path), "[]")
	message := fmt.Sprintf("%.200s %.300s", path, otherErrors.ReplaceAllString(fault.Reason, ""))
	if i := slices.IndexFunc(p.Reasons, func(r reasonJSON) bool { return r.Message == message }); i >= 0 {
		p.Reasons[i].Events++
		return
	}
	p.Reasons = append(p.Reasons, reasonJSON{Message: message, Events: 1, EventID: eventID})
}

func hasNewSchema(r *web.Request, t *relay.EventType) bool {
	old, exists := r.Node.Types.Find(r.Tenant, t.Name)
	return t.Schema != nil && (!exists || !bytes.Equal(old.Schema, t.Schema))
}

// warnBeforePut is WarnOfRefusals for a request that does not count as a preview yet.
func (h Handler) warnBeforePut(t *relay.EventType) []relay.Warning {
	if !hasNewSchema(h.Request, t) {
		return nil
	}

	leave, err := h.EnterPreview(h.Request)
	if err != nil {
		return warnNotPreviewed(t)
	}
	defer leave()

	ctx, cancel := context.WithTimeout(context.Background(), PreviewTime)
	defer cancel()
	return WarnOfRefusals(ctx, h.Request, t)
}

// WarnOfRefusals warns if t has a new schema that refuses recent events. Call it before t is stored, because all events
// that are published afterwards fit. It returns no error, so that a schema can be corrected while nodes are down.
func WarnOfRefusals(ctx context.Context, r *web.Request, t *relay.EventType) []relay.Warning {
	if !hasNewSchema(r, t) {
		return nil
	}

	p, unread, err := preview(ctx, r, t)
	switch {
	case err != nil, p.Refused == 0 && (p.TimedOut || len(unread) > 0):
		return warnNotPreviewed(t)
	case p.Refused == 0:
		return nil
	}

	verb := "refuses"
	effect := "publishing such events fails until you correct the schema or the publisher"
	if r.Node.Inbound.MayPublish(r.Tenant, t.Name) {
		verb = "doesn't match"
		effect = "the inbound endpoint still accepts such events, with a warning"
	}
	message := fmt.Sprintf("the schema %s %d of the newest %d events of %s, such as %s: %s; %s",
		verb, p.Refused, p.Checked, t.Name, p.Reasons[0].EventID, p.Reasons[0].Message, effect)
	return []relay.Warning{{Code: "schema_refuses_events", Field: "schema", Message: message}}
}

func warnNotPreviewed(t *relay.EventType) []relay.Warning {
	message := "not all recent events of " + t.Name + " could be checked against the schema; preview it separately"
	return []relay.Warning{{Code: "schema_not_previewed", Field: "schema", Message: message}}
}
