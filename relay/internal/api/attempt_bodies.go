package api

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"
	"unicode/utf8"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/render"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/registry"
)

// rebuildTime limits how long plugins may run to rebuild the bodies of one response.
const rebuildTime = time.Second

// bodies rebuilds the request bodies of the attempts on a page. The bodies are not stored. But the events are, and
// running the same plugin chain again gives the same body.
type bodies struct {
	*request
	webhook   *relay.Webhook
	steps     bool // the input and output of each plugin were requested
	until     time.Time
	clientCtx context.Context // from clientContext
	stop      func()
}

// newBodies returns a bodies for a page of attempts. Unless it returns an error, the caller must call stop.
func newBodies(r *request, w *relay.Webhook) (*bodies, error) {
	b := &bodies{request: r, webhook: w, until: r.opt.Now().Add(rebuildTime)}
	if v := r.QueryArgs().Peek("plugin_bodies"); len(v) > 0 {
		if err := readBool(v, "plugin_bodies", &b.steps); err != nil {
			return nil, err
		}
	}
	b.clientCtx, b.stop = r.clientContext()
	return b, nil
}

func (b *bodies) load(reader state.Reader, a *relay.Attempt) (*attemptJSON, error) {
	v, err := loadDetails(reader, a)
	if err != nil {
		return nil, err
	}
	maskStored(b.opt.Keyring, b.webhook, v)
	s := b.attemptJSON(b.webhook, a, v)
	if a.Test {
		b.explainMissing(s, len(s.Plugins) > 0, "the input and output of plugins are not kept for test events")
		return s, nil
	}
	e, err := state.LoadEvent(reader, a.Sequence)
	if err != nil {
		return nil, err
	}
	revision, chained := chainOf(b.opt.Registry, a, v, e)
	if chained {
		s.Request.omitPluginParts(v, b.opt.Registry.Chain(a.Webhook, revision))
	}
	if e == nil || e.Data == nil {
		b.explainMissing(s, v == nil || len(s.Plugins) > 0, "the event's data was erased or is past its retention")
		return s, nil
	}
	if !chained {
		s.setRequestBody(render.Body(b.webhook, e.AppendBody(nil), b.opt.PublicURL))
		return s, nil
	}
	return s, b.rebuild(s, a, v, e, revision)
}

// explainMissing sets the reason why requested plugin bodies are missing, if plugins ran or may have run.
func (b *bodies) explainMissing(s *attemptJSON, chained bool, why string) {
	if b.steps && chained {
		s.PluginBodiesMissing = why
	}
}

// rebuild sets the bodies of an attempt that ran plugins, and what else they changed in the request. All that is omitted
// if the chain cannot run again, because the time is used up or a version was deleted.
func (b *bodies) rebuild(s *attemptJSON, a *relay.Attempt, v *relay.AttemptDetails, e *relay.Event, revision uint32) error {
	if s.Request == nil && !b.steps {
		return nil
	}
	ctx, cancel := context.WithTimeout(b.clientCtx, b.until.Sub(b.opt.Now()))
	defer cancel()
	out, err := b.replayChain(ctx, e, revision, a.StartedAt)
	busy, ok := relay.AsError(err)
	switch {
	case errors.Is(err, context.Canceled):
		return errClientGone
	case errors.Is(err, context.DeadlineExceeded):
		b.explainMissing(s, true, "running the plugins of this page again took longer than 1 s; request fewer attempts, for example with event_id")
		return nil
	case ok && busy.Code == relay.CodeOverloaded:
		b.explainMissing(s, true, busy.Message)
		return nil
	case err != nil || out == nil:
		return err
	}
	if b.show(s, v, e.AppendBody(nil), out) && s.Request != nil {
		sent := render.NewRequest(b.webhook, nil, out, b.opt.PublicURL)
		if v == nil {
			s.Request.setMethodAndType(b.webhook, sent.Method, sent.ContentType())
		}
		b.showPluginParts(s.Request, b.webhook, revision, sent.Path, sent.Headers)
		s.setRequestBody(sent.Body)
	}
	return nil
}

// show sets the plugins' bodies from a repeated run of the chain, up to the first step whose result differs from the
// recorded one. The log must show what happened in the attempt, not in the second run. It reports whether the run has
// rebuilt the request.
func (b *bodies) show(s *attemptJSON, v *relay.AttemptDetails, body []byte, out *relay.ChainResult) bool {
	again, same := stepsOf(body, out), len(out.Steps)
	if v != nil {
		same = commonSteps(v.Plugins, out.Steps)
		if same < len(v.Plugins) {
			b.explainMissing(s, true, fmt.Sprintf("%s@%d gave another result when it ran again, "+
				"because the webhook was changed, the plugin had run out of time, or this version was deleted",
				v.Plugins[same].Name, v.Plugins[same].Version))
			out = &relay.ChainResult{Verdict: relay.ChainFail}
		}
	} else if b.steps {
		s.Plugins = newPluginRunsJSON(out.Steps) // no plugin results were recorded
	}
	for i := range again[:same] {
		if b.steps {
			s.Plugins[i].pluginBodies = again[i]
		}
	}
	return out.Verdict == relay.ChainDeliver
}

// commonSteps returns the number of steps at the start that had the same result in both runs.
func commonSteps(a, b []relay.PluginStep) int {
	for i := range a {
		if i == len(b) || a[i].Name != b[i].Name || a[i].Version != b[i].Version || a[i].Decision != b[i].Decision || a[i].Reason != b[i].Reason {
			return i
		}
	}
	return len(a)
}

// chainOf returns the revision of the plugin chain that an attempt ran, and whether it ran one. The full details of an
// attempt contain the revision. Without them, the attempt used the revision at which the event was accepted.
// If the event is gone too, the result is a guess from the current chain.
func chainOf(from *registry.Registry, a *relay.Attempt, v *relay.AttemptDetails, e *relay.Event) (revision uint32, chained bool) {
	if v != nil {
		return v.Revision, len(v.Plugins) > 0
	}
	if e == nil {
		revision = from.Revision(a.Webhook)
		return revision, len(from.Chain(a.Webhook, revision)) > 0
	}
	at, ok := e.TargetIndex(a.Webhook)
	if !ok {
		return 0, false
	}
	revision = e.Targets[at].Revision
	return revision, len(from.Chain(a.Webhook, revision)) > 0
}

func (a *attemptJSON) setRequestBody(body []byte) {
	if a.Request != nil {
		a.Request.setRequestBody(body)
	}
}

// stepsOf returns the bodies of a chain's steps. The input of each plugin is the output of the previous one.
func stepsOf(body json.RawMessage, out *relay.ChainResult) []pluginBodies {
	items := make([]pluginBodies, len(out.Steps))
	for i, step := range out.Steps {
		item := &items[i]
		item.Input, item.Output = body, null
		switch {
		case step.Decision != relay.DecisionOutput:
		case out.ContentType == "" || i < len(items)-1:
			item.Output, body = step.Output, step.Output
		case utf8.Valid(out.Body):
			item.OutputType = out.ContentType
			item.Output, _ = appendJSON(nil, string(out.Body)) // cannot fail for a string
		default:
			item.OutputType, item.OutputBase64 = out.ContentType, out.Body
		}
	}
	return items
}
