package api

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/catalogue"
	"github.com/omnisales/edgerelay/relay/internal/share"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/registry"
)

const (
	previewEvents = 1000
	// previewTime leaves a second for the plugin that is running when it ends, so that the response takes at most 10 s.
	previewTime = 9 * time.Second
	// minPreviewTime is the least that a webhook gets when several share previewTime.
	minPreviewTime = 500 * time.Millisecond
	// A response has up to differencesPerKind differences for each count of a webhook, until their bodies have
	// differenceBytes.
	differencesPerKind = 3
	differenceBytes    = 8 << 20
	// maxIndexedTypes is how many event types are looked up in the index. With more, all of the tenant's events are read.
	maxIndexedTypes = 16
)

// previewLimit limits the previews on a node, because reading events does not wait in the queue of dry runs.
var previewLimit = share.Limit{Total: 8, Rule: share.Half}

var errTooManyPreviews = &relay.Error{
	Code:       relay.CodeOverloaded,
	Message:    "too many previews are in progress; wait for their responses, then try again",
	RetryAfter: 2,
}

// previewJSON is the JSON of the comparison of two versions of a webhook. Events is the sum of the five counts and
// Skipped.
type previewJSON struct {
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

// preview compares the webhook with the one that an update with the same body would store.
func (h webhookHandler) preview(w *relay.Webhook) error {
	body, _, err := h.body()
	if err != nil {
		return err
	}
	changed := *w
	in := webhookInput{request: h.request, webhook: &changed}
	if err := in.read(body); err != nil {
		return err
	}
	if changed.Success != w.Success || changed.GiveUp != w.GiveUp {
		in.warn("rules_not_previewed", "", "the rules for success and for giving up are not previewed, because they "+
			"judge responses and a preview sends nothing")
	}
	if (changed.Batch == nil) != (w.Batch == nil) {
		in.warn("batch_not_previewed", "batch", "the preview compares single events, so it doesn't show that the "+
			"receiver gets a JSON array with batches and an object without them")
	}
	return h.whileConnected(func(ctx context.Context) error {
		p := previewer{request: h.request}
		previews, err := p.compareAll(ctx, []*relay.Webhook{w}, []*relay.Webhook{&changed})
		if err != nil {
			return err
		}
		return h.succeed(200, previews[0], append(in.warnings, p.warnings...)...)
	})
}

// pluginPreviewJSON is the JSON of what an upload would do.
type pluginPreviewJSON struct {
	Trial    relay.Trial    `json:"trial"`
	Webhooks []*previewJSON `json:"webhooks"`
	LeftOut  int            `json:"left_out"` // webhooks for which no time was left
	Pinned   int            `json:"pinned"`   // webhooks that are not compared, because they name a version
}

// preview tries a module as push does, and compares it with the newest version for the webhooks that would use it. It
// is not an option of push, because the response to an upload may be stored, and this one has event data.
func (h pluginHandler) preview() error {
	if !relay.ValidPluginName(h.name) {
		return errPluginName()
	}
	trials, err := h.trials(h.name, string(h.QueryArgs().Peek("event")))
	if err != nil {
		return err
	}
	module, err := h.uploadedModule()
	if err != nil {
		return err
	}
	return h.whileConnected(func(ctx context.Context) error {
		m, err := h.opt.Plugins.Inspect(ctx, h.tenant, module)
		if err != nil {
			return err
		}
		defer m.Done()
		var s pluginPreviewJSON
		if s.Trial, err = h.try(ctx, m, trials[:min(len(trials), maxTrials)]); err != nil {
			return err
		}
		p := previewer{request: h.request, uploads: map[string]*relay.Plugin{h.name: m.plugin(h.tenant, h.name)}}
		followers := h.followers(h.name)
		if s.Webhooks, err = p.compareAll(ctx, followers, followers); err != nil {
			return err
		}
		s.LeftOut = len(followers) - len(s.Webhooks)
		s.Pinned = max(0, len(h.opt.Registry.UsedBy(h.tenant, h.name, 0))-len(followers))
		return h.succeed(200, s, p.warnings...)
	})
}

// previewer runs stored events through two versions of webhooks. It sends and stores nothing.
type previewer struct {
	*request
	// uploads replaces plugins in the second version, by their names in its chain.
	uploads    map[string]*relay.Plugin
	maskBodies bool // secrets are masked in the bodies of differences too
	// until ends a webhook's comparison when it returns true for an outcome of the second version. It may be nil.
	until    func(*relay.Event, *previewOutcome) bool
	readers  []state.Reader
	warnings []relay.Warning // about partitions that cannot be read
	shown    int             // bytes of the bodies in differences
}

// compareAll compares each webhook with its changed version. The webhooks share previewTime. Those for which no time is
// left have no result, but the first one always has.
func (p *previewer) compareAll(ctx context.Context, current, changed []*relay.Webhook) (_ []*previewJSON, err error) {
	if !p.previews.Enter(p.owner(), previewLimit) {
		return nil, errTooManyPreviews
	}
	defer p.previews.Leave(p.owner())
	all, end := []*previewJSON{}, time.Now().Add(previewTime)
	ctx, cancel := context.WithDeadline(ctx, end)
	defer cancel()
	if p.readers, p.warnings, err = p.opt.Partitions.ReadBestEffort(ctx); err != nil {
		return nil, err
	}
	for i, w := range current {
		if i > 0 && time.Until(end) <= 0 {
			break
		}
		s := &previewJSON{WebhookID: w.ID, WebhookName: w.Name, Differences: []differenceJSON{}}
		own, cancel := context.WithTimeout(ctx, max(time.Until(end)/time.Duration(len(current)-i), minPreviewTime))
		err := p.compare(own, s, w, changed[i])
		cancel()
		if s.TimedOut = errors.Is(err, context.DeadlineExceeded); err != nil && !s.TimedOut {
			return nil, err
		}
		all = append(all, s)
	}
	return all, nil
}

// compare counts the newest events that either version of a webhook subscribes to. It reads the tenant's events and
// not the webhook's deliveries, because the changed version may want events that the current one did not get.
func (p *previewer) compare(ctx context.Context, s *previewJSON, current, changed *relay.Webhook) (readErr error) {
	before, err := p.newVersion(current, nil)
	if err != nil {
		return err
	}
	after, err := p.newVersion(changed, p.uploads)
	if err != nil {
		return err
	}
	for e := range state.NewestEvents(ctx, p.readers, p.tenant, p.typesOf(current, changed), &readErr) {
		if !subscribes(current, e.Event) && !subscribes(changed, e.Event) || p.opt.Registry.Hides(current, e.Event.Type) {
			continue
		}
		if e.Data, err = state.LoadData(e.Reader, e.Sequence); err != nil {
			return err
		}
		if e.Data == nil {
			s.Skipped++
		} else if err := p.compareEvent(ctx, s, before, after, e.Event); err != nil {
			return err
		}
		if s.Events++; s.Events == previewEvents {
			break
		}
		if err := ctx.Err(); err != nil {
			return err
		}
	}
	return readErr
}

func subscribes(w *relay.Webhook, e *relay.Event) bool {
	return registry.Matches(w, e.Type, e.Channels, e.Customer)
}

// typesOf returns the event types to read for two webhooks. The type "" stands for all.
func (p *previewer) typesOf(a, b *relay.Webhook) (types []string) {
	patterns := slices.Concat(a.Events, b.Events)
	p.eventTypes().of(a).types.FindFirst(p.tenant, func(t *catalogue.Type) bool {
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
func (p *previewer) compareEvent(ctx context.Context, s *previewJSON, before, after *previewVersion, e *relay.Event) (err error) {
	d, attemptAt := differenceJSON{EventID: e.ID, Event: e.Type}, p.opt.Now().UnixMilli()
	if d.Before, err = before.outcome(ctx, e, attemptAt); err != nil {
		return err
	}
	if d.After, err = after.outcome(ctx, e, attemptAt); err != nil {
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
		before.show(d.Before, e, attemptAt, p.maskBodies)
		after.show(d.After, e, attemptAt, p.maskBodies)
		s.Differences = append(s.Differences, d)
	}
	return nil
}
