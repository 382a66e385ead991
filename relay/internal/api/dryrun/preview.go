package dryrun

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/catalogue"
	"github.com/omnisales/edgerelay/relay/internal/api/eventtypes"
	"github.com/omnisales/edgerelay/relay/internal/share"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
)

const (
	// previewTime leaves a second for the plugin that is running when it ends, so that the response takes at most 10 s.
	// Only a call for a large event may take longer.
	previewTime = 9 * time.Second
	// minPreviewTime is the least that a webhook gets when several share previewTime.
	minPreviewTime = 500 * time.Millisecond
	// A response has up to differencesPerKind differences for each count of a webhook, until their bodies have
	// differenceBytes.
	differencesPerKind = 3
	differenceBytes    = 8 << 20
	// maxIndexedTypes is how many event types are looked up in the index. With more, all of the tenant's events are
	// read.
	maxIndexedTypes = 16
)

// previewLimit limits the previews on a node, because reading events does not wait in the queue of dry runs.
var previewLimit = share.Limit{Total: 8, Rule: share.Half}

// ErrTooManyPreviews is the error for a preview or plan that has to wait.
var ErrTooManyPreviews = relay.Overloaded(2,
	"too many previews are in progress; wait for their responses, then try again")

// EnterPreview counts the request as a preview in progress until leave is called.
func (h Runner) EnterPreview() (leave func(), err error) {
	owner := h.Owner()
	if !h.Previews.Enter(owner, previewLimit) {
		return nil, ErrTooManyPreviews
	}
	return func() { h.Previews.Leave(owner) }, nil
}

// PreviewJSON is the JSON of the comparison of two versions of a webhook. Events is the sum of the five counts and
// Skipped.
type PreviewJSON struct {
	WebhookID      string           `json:"webhook_id"`
	WebhookName    string           `json:"webhook_name"`
	Events         int              `json:"events"`
	Same           int              `json:"same"`
	Changed        int              `json:"changed"`
	NewlyDropped   int              `json:"newly_dropped"`
	NewlyDelivered int              `json:"newly_delivered"`
	NewlyFailing   int              `json:"newly_failing"`
	Skipped        int              `json:"skipped"`
	TimedOut       bool             `json:"timed_out"`
	Differences    []differenceJSON `json:"differences"`
}

type differenceJSON struct {
	Kind    string          `json:"kind"` // the name of its count
	EventID string          `json:"event_id"`
	Event   string          `json:"event"`
	Before  *previewOutcome `json:"before"`
	After   *previewOutcome `json:"after"`
}

// Previewer runs stored events through two versions of webhooks. It sends and stores nothing.
type Previewer struct {
	Runner
	// Uploads replaces plugins in the second version, by their names in its chain.
	Uploads    map[string]*relay.Plugin
	MaskBodies bool // secrets are masked in the bodies of differences too
	// until ends a webhook's comparison when it returns true for an outcome of the second version. It may be nil.
	until    func(*relay.Event, *previewOutcome) bool
	Warnings []relay.Warning // about partitions that cannot be read
	shown    int             // bytes of the bodies in differences
}

// CompareAll compares each webhook with its changed version. The webhooks share previewTime. Those for which no time is
// left have no result, but the first one always has.
func (p *Previewer) CompareAll(ctx context.Context, current, changed []*relay.Webhook) (_ []*PreviewJSON, err error) {
	leave, err := p.EnterPreview()
	if err != nil {
		return nil, err
	}
	defer leave()

	all, end := []*PreviewJSON{}, time.Now().Add(previewTime)
	ctx, cancel := context.WithDeadline(ctx, end)
	defer cancel()

	for i, w := range current {
		if i > 0 && time.Until(end) <= 0 {
			break
		}
		s := &PreviewJSON{WebhookID: w.ID, WebhookName: w.Name, Differences: []differenceJSON{}}
		own, cancel := context.WithTimeout(ctx, max(time.Until(end)/time.Duration(len(current)-i), minPreviewTime))
		err := p.compare(own, s, w, changed[i])
		cancel()
		s.TimedOut = errors.Is(err, context.DeadlineExceeded)
		if err != nil && !s.TimedOut {
			return nil, err
		}

		all = append(all, s)
	}
	return all, nil
}

// compare counts the newest events that either version of a webhook subscribes to. It reads the tenant's events and
// not the webhook's deliveries, because the changed version may want events that the current one did not get.
func (p *Previewer) compare(ctx context.Context, s *PreviewJSON, current, changed *relay.Webhook) error {
	before, err := p.newVersion(current, nil)
	if err != nil {
		return err
	}
	after, err := p.newVersion(changed, p.Uploads)
	if err != nil {
		return err
	}

	warnings, err := p.recentOf(current, changed).Each(ctx, p.Node.Partitions, func(e *relay.Event) error {
		if e.Data == nil {
			s.Skipped++
		} else if err := p.compareEvent(ctx, s, before, after, e); err != nil {
			return err
		}
		s.Events++
		return nil
	})
	if len(warnings) > 0 {
		p.Warnings = warnings
	}
	return err
}

// recentOf selects the newest events that one of two webhooks subscribes to.
func (h Runner) recentOf(a, b *relay.Webhook) *eventtypes.Recent {
	recent := &eventtypes.Recent{Tenant: h.Tenant, Types: h.typesOf(a, b)}
	for _, w := range []*relay.Webhook{a, b} {
		subscriber := eventtypes.Subscriber{Events: w.Events, Channels: w.Channels, Customer: w.Customer}
		recent.Subscribers = append(recent.Subscribers, subscriber)
	}
	return recent
}

func subscribes(w *relay.Webhook, e *relay.Event) bool {
	return registry.Matches(w, e.Type, e.Channels, e.Customer)
}

// typesOf returns the event types to read for two webhooks. The type "" stands for all.
func (h Runner) typesOf(a, b *relay.Webhook) (types []string) {
	patterns := slices.Concat(a.Events, b.Events)
	eventtypes.Of(h.Request).Of(a).Types.FindFirst(h.Tenant, func(t *catalogue.Type) bool {
		if slices.ContainsFunc(patterns, func(pattern string) bool { return catalogue.PatternMatches(pattern, t.Name) }) {
			types = append(types, t.Name)
		}
		return len(types) > maxIndexedTypes
	})
	if len(types) > maxIndexedTypes {
		return []string{""}
	}
	return types
}

// compareEvent adds an event to one of the counts.
func (p *Previewer) compareEvent(ctx context.Context, s *PreviewJSON, before, after *previewVersion, e *relay.Event) (err error) {
	d, attemptAt := differenceJSON{EventID: e.ID, Event: e.Type}, p.Node.Now().UnixMilli()
	d.Before, err = before.outcome(ctx, e, attemptAt)
	if err != nil {
		return err
	}

	d.After, err = after.outcome(ctx, e, attemptAt)
	if err != nil {
		return err
	}

	if p.until != nil && p.until(e, d.After) {
		return errors.New("the comparison was ended")
	}
	var count *int
	switch was, is := d.Before, d.After; {
	case is.errors > was.errors || is.Outcome == outcomeFailed && was.Outcome != outcomeFailed:
		d.Kind, count = "newly_failing", &s.NewlyFailing
	case is.Outcome == outcomeDropped && was.Outcome != outcomeDropped:
		d.Kind, count = "newly_dropped", &s.NewlyDropped
	case is.Outcome == outcomeDelivered && was.Outcome != outcomeDelivered:
		d.Kind, count = "newly_delivered", &s.NewlyDelivered
	case !is.sent.equal(&was.sent):
		d.Kind, count = "changed", &s.Changed
	default:
		s.Same++
		return nil
	}
	if *count++; *count <= differencesPerKind && p.shown < differenceBytes {
		p.shown += len(d.Before.sent.body) + len(d.After.sent.body)
		before.show(d.Before, e, attemptAt, p.MaskBodies)
		after.show(d.After, e, attemptAt, p.MaskBodies)
		s.Differences = append(s.Differences, d)
	}
	return nil
}
