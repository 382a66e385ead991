package attempts

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"
	"unicode/utf8"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/decode"
	"github.com/omnisales/edgerelay/relay/internal/api/secrets"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/deliver/render"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
)

// RebuildTime limits how long plugins may run to rebuild the bodies of one response.
const RebuildTime = time.Second

// Chains runs plugin chains again. dryrun.Service implements it.
type Chains interface {
	// Rerun returns nil if the chain no longer exists.
	Rerun(ctx context.Context, r *web.Request, run PastRun) (*relay.ChainResult, error)
}

// PastRun describes how an attempt ran its plugin chain.
type PastRun struct {
	Webhook   *relay.Webhook
	Event     *relay.Event
	Revision  uint32 // of the chain
	AttemptAt int64  // unix ms
	Steps     bool   // the output of every step is wanted
	InSearch  bool
}

// bodies rebuilds the request bodies of the attempts on a page. The bodies are not stored. But the events are, and
// running the same plugin chain again usually gives the same body. The attempt's hash tells whether it did.
type bodies struct {
	Handler
	webhook   *relay.Webhook
	steps     bool // the input and output of each plugin were requested
	isSearch  bool // a body must not be left out for lack of time
	until     time.Time
	clientCtx context.Context // from ClientContext
	stop      func()
}

// newBodies returns a bodies for a page of attempts. Unless it returns an error, the caller must call stop.
func newBodies(h Handler, w *relay.Webhook) (*bodies, error) {
	b := &bodies{Handler: h, webhook: w, until: h.Node.Now().Add(RebuildTime)}
	if v := h.QueryArgs().Peek("plugin_bodies"); len(v) > 0 {
		if err := decode.Bool(v, "plugin_bodies", &b.steps); err != nil {
			return nil, err
		}
	}
	b.clientCtx, b.stop = h.ClientContext()
	return b, nil
}

func (b *bodies) newJSON(a *relay.Attempt, stored evidence) (*JSON, error) {
	e := stored.Event
	if e != nil && !a.Test {
		a.EventID = e.ID
		a.EventType = e.Type
		a.OrderingKey = e.OrderingKey
	}

	a.Proof = stored.Proof
	v, err := stored.Details.Decode()
	if err != nil {
		return nil, err
	}
	secrets.MaskStored(b.Node.Keyring, b.webhook, v)
	s := Shown(b.Request, b.webhook, a, v)
	if a.Test {
		b.explainMissing(s, len(s.Plugins) > 0, "the input and output of plugins are not kept for test events")
		return s, nil
	}

	s.Erased = e != nil && e.ErasedAt != 0
	revision, chained := ChainOf(b.Node.Registry, a, v, e)
	if b.webhook.Deleted && v == nil && s.Request != nil && e != nil && e.Data != nil {
		// The chains are gone with the webhook, so only the proof can tell that no plugin has changed the request.
		// An empty proof tells nothing, because it may have been deleted or never recorded.
		sentUnchanged := a.Proof.Response != nil && a.Proof.RequestHash == 0
		plain := render.NewRequest(s.Request.webhook, e.AppendBody(nil), nil, b.Node.PublicURL)
		chained = !sentUnchanged && s.Request.mismatch(&plain) != ""
	}

	// A replay may have run plugins that the webhook got after the event and no longer has.
	mayBeMasked := chained && b.Principal.Customer != ""
	mayBeKept := unsent(a) && b.Principal.Customer != ""
	if e != nil && !mayBeMasked && !mayBeKept && SeesPayload(b.Request, b.webhook, e) {
		s.References = b.Node.Types.Summary(e)
	}

	if chained {
		s.Request.OmitPluginParts(v, b.Node.Registry.Chain(a.Webhook, revision))
	}
	if e == nil || e.Data == nil {
		s.SetEventBody(e, b.Node.PublicURL)
		b.explainMissing(s, v == nil || len(s.Plugins) > 0, "the event's data was erased or is past its retention")
		return s, nil
	}
	if at, replaced := b.Node.Registry.Replaced(a.Webhook, revision); v == nil && replaced && at <= a.StartedAt {
		// Only the details would say that the attempt used the newer chain.
		if a.LogIndex < stored.DetailsFrom {
			b.explainNotRebuilt(s, "the plugins had changed before this attempt, and its details are no longer stored")
			return s, nil
		}
	}
	if !chained && a.State != relay.Succeeded && !SeesPayload(b.Request, b.webhook, e) {
		if s.Request != nil { // the receiver may never have got what a later plugin hides
			s.Request.BodyMissing = "the sender has changed the webhook since this attempt"
		}
		return s, nil
	}
	if !chained {
		s.SetEventBody(e, b.Node.PublicURL)
		return s, nil
	}
	return s, b.rebuild(s, a, v, e, revision)
}

// explainMissing sets the reason why requested plugin bodies are missing, if plugins ran or may have run.
func (b *bodies) explainMissing(s *JSON, chained bool, why string) {
	if b.steps && chained {
		s.PluginBodiesMissing = why
	}
}

// explainNotRebuilt sets the reason why a run of plugins could not be repeated. The request's body is then missing too.
func (b *bodies) explainNotRebuilt(s *JSON, why string) {
	if b.steps || s.Request != nil {
		s.PluginBodiesMissing = why
	}
	if s.Request != nil {
		s.Request.BodyMissing = why
	}
}

// rebuild sets the bodies of an attempt that ran plugins, and what else they changed in the request. All that is
// omitted if the chain cannot run again, because the time is used up or a version was deleted, or if it makes another
// request.
func (b *bodies) rebuild(s *JSON, a *relay.Attempt, v *relay.AttemptDetails, e *relay.Event, revision uint32) error {
	switch x := s.Request; {
	case x == nil && !b.steps:
		return nil
	case x != nil && x.URLMissing != "":
		b.explainMissing(s, true, x.URLMissing)
		return nil
	case b.webhook.Deleted:
		b.explainNotRebuilt(s, "the webhook was deleted, and with it the settings of any plugins that made the request")
		return nil
	case x != nil && x.hash == 0:
		b.explainNotRebuilt(s, noHash)
		return nil
	}

	ctx, cancel := context.WithTimeout(b.clientCtx, b.until.Sub(b.Node.Now()))
	defer cancel()

	run := PastRun{Webhook: b.webhook, Event: e, Revision: revision, AttemptAt: a.StartedAt, Steps: b.steps}
	run.InSearch = b.isSearch
	out, err := b.Chains.Rerun(ctx, b.Request, run)
	busy, ok := relay.AsError(err)
	switch {
	case errors.Is(err, context.Canceled):
		return web.ErrClientGone
	case b.isSearch && errors.Is(err, context.DeadlineExceeded):
		return relay.Overloaded(1, "the node is busy; wait a moment, then search again")
	case errors.Is(err, context.DeadlineExceeded):
		b.explainNotRebuilt(s, "running the plugins of this page again took longer than 1 s; "+
			"request fewer attempts, for example with event_id")
		return nil
	case ok && busy.Code == relay.CodeOverloaded && !b.isSearch:
		b.explainNotRebuilt(s, busy.Message)
		s.isBodyDelayed = true
		return nil
	case err != nil:
		return err
	case out == nil:
		b.explainNotRebuilt(s, "the plugins of this attempt are no longer stored")
		return nil
	}

	if why := differenceOf(s.Request, v, out, b.Node.PublicURL); why != "" {
		b.explainNotRebuilt(s, why)
		return nil
	}
	if b.steps {
		showSteps(s, v, e.AppendBody(nil), out)
	}
	if s.Request != nil {
		b.showRequest(s.Request, a, revision, out)
	}
	return nil
}

// differenceOf returns why a repeated run of the chain may not be what happened in the attempt, or "". x is the
// attempt's request. x and v may be nil.
func differenceOf(x *Exchange, v *relay.AttemptDetails, out *relay.ChainResult, publicURL string) string {
	if v != nil {
		if same := commonSteps(v.Plugins, out.Steps); same < len(v.Plugins) {
			return fmt.Sprintf("%s@%d gave another result when it ran again, "+
				"because the webhook was changed, the plugin had run out of time, or this version was deleted",
				v.Plugins[same].Name, v.Plugins[same].Version)
		}
	}

	switch {
	case x == nil:
		return ""
	case out.Verdict != relay.ChainDeliver:
		return "the plugins failed or skipped the event when they ran again"
	}
	return x.mismatch(new(render.NewRequest(x.webhook, nil, out, publicURL)))
}

// showSteps sets the plugins' bodies from a repeated run of the chain. Their other results stay the recorded ones.
func showSteps(s *JSON, v *relay.AttemptDetails, body []byte, out *relay.ChainResult) {
	if v == nil {
		s.Plugins = NewPluginRunsJSON(out.Steps) // no plugin results were recorded
	}

	again := StepsOf(body, out)
	for i := range s.Plugins {
		s.Plugins[i].PluginBodies = again[i]
	}
}

// showRequest sets the parts of a request that its plugins have made.
func (b *bodies) showRequest(x *Exchange, a *relay.Attempt, revision uint32, out *relay.ChainResult) {
	sent := render.NewRequest(x.webhook, nil, out, b.Node.PublicURL)
	x.SetMethodAndType(x.webhook, sent.Method, sent.ContentType())
	showPluginParts(b.Request, x, b.webhook, revision, sent.Path, sent.Headers)
	x.SetRequestBody(sent.Body)

	if out.UsesAttemptAt && a.Batch.Shared() { // the attempt has the time that the plugins have read
		x.omitTime(b.Node.KeyStore.SettingsOf(b.webhook.Tenant))
	}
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

// ChainOf returns the revision of the plugin chain that an attempt ran, and whether it ran one. The full details of an
// attempt contain the revision. Without them, the attempt used the revision at which the event was accepted.
// If the event is gone too, the result is a guess from the current chain.
func ChainOf(from *registry.Registry, a *relay.Attempt, v *relay.AttemptDetails, e *relay.Event) (revision uint32, chained bool) {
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

// SetEventBody sets the body that the request has without plugins, or the reason why it is not known. e may be nil.
func (a *JSON) SetEventBody(e *relay.Event, publicURL string) {
	switch x := a.Request; {
	case x == nil:
	case e == nil:
		x.BodyMissing = "the event is no longer stored"
	case e.ErasedAt != 0:
		x.BodyMissing = "the event's data was erased"
	case e.Data == nil:
		x.BodyMissing = "the event's data was deleted early to free disk space"
	case x.URLMissing != "": // BodyMissing has the same reason
	case x.hash == 0 && render.IsEvent(x.webhook, nil):
		x.SetRequestBody(e.AppendBody(nil))
	default:
		rebuilt := render.NewRequest(x.webhook, e.AppendBody(nil), nil, publicURL)
		x.BodyMissing = x.mismatch(&rebuilt)
		if x.BodyMissing == "" {
			x.SetRequestBody(rebuilt.Body)
		}
	}
}

// StepsOf returns the bodies of a chain's steps. The input of each plugin is the output of the previous one.
func StepsOf(body json.RawMessage, out *relay.ChainResult) []PluginBodies {
	items := make([]PluginBodies, len(out.Steps))
	for i, step := range out.Steps {
		item := &items[i]
		item.Input, item.Output = body, web.Null
		switch {
		case step.Decision != relay.DecisionOutput:
		case out.ContentType == "" || i < len(items)-1:
			item.Output, body = step.Output, step.Output
		case utf8.Valid(out.Body):
			item.OutputType = out.ContentType
			item.Output, _ = web.AppendJSON(nil, string(out.Body)) // cannot fail for a string
		default:
			item.OutputType, item.OutputBase64 = out.ContentType, out.Body
		}
	}
	return items
}

// SeesPayload reports whether the request's key may see an event as it was published. A customer may not if the webhook
// has plugins, or has had any since the event was accepted, because they may remove data.
func SeesPayload(r *web.Request, w *relay.Webhook, ev *relay.Event) bool {
	return r.Principal.Customer == "" || !HasOrHadPlugins(r.Node.Registry, w, ev)
}

// HasOrHadPlugins reports whether a webhook has plugins now, or has had any since an event was accepted.
func HasOrHadPlugins(from *registry.Registry, w *relay.Webhook, e *relay.Event) bool {
	return from.HasPlugins(w) || hadPlugins(from, w.Ordinal, e) || from.LastPluginRemoval(w.Ordinal).Follows(e)
}

// hadPlugins reports whether a webhook had plugins when an event was accepted.
func hadPlugins(from *registry.Registry, webhook uint32, e *relay.Event) bool {
	_, chained := ChainOf(from, &relay.Attempt{Webhook: webhook}, nil, e)
	return chained
}
