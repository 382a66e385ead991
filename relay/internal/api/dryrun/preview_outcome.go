package dryrun

import (
	"bytes"
	"cmp"
	"context"
	"maps"
	"net/textproto"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/filter"
	"github.com/omnisales/edgerelay/relay/internal/api/attempts"
	"github.com/omnisales/edgerelay/relay/internal/api/events"
	"github.com/omnisales/edgerelay/relay/internal/api/secrets"
	"github.com/omnisales/edgerelay/relay/internal/deliver/render"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

// previewVersion is one of the two versions of a webhook in a preview.
type previewVersion struct {
	Runner
	webhook *relay.Webhook
	filter  *filter.Filter // nil: none
	chain   []relay.ResolvedPlugin
	headers [][2]string // the webhook's own, decrypted
}

func (h Runner) newVersion(w *relay.Webhook, uploads map[string]*relay.Plugin) (v *previewVersion, err error) {
	w = h.Node.Registry.Effective(w)
	v = &previewVersion{Runner: h, webhook: w}
	if w.Filter != "" {
		v.filter, err = filter.Load(w.Filter)
		if err != nil {
			return nil, err
		}
	}
	for _, use := range w.Plugins {
		name, version, _ := relay.SplitRef(use.Name)
		plugin := cmp.Or(uploads[use.Name], h.Node.Registry.Plugin(w.Tenant, name, version))
		v.chain = append(v.chain, relay.ResolvedPlugin{Use: use, Plugin: plugin})
	}
	for _, name := range slices.Sorted(maps.Keys(w.Headers)) {
		value, err := secrets.Open(h.Node, w, "header:"+name, w.Headers[name])
		if err != nil {
			return nil, err
		}
		v.headers = append(v.headers, [2]string{name, string(value)})
	}
	return v, nil
}

// Values of previewOutcome.Outcome.
const (
	outcomeDelivered = "delivered"
	outcomeDropped   = "dropped"
	outcomeFailed    = "failed"
)

// previewOutcome is what a version of a webhook does with an event.
type previewOutcome struct {
	Outcome string             `json:"outcome"`
	Reason  string             `json:"reason"`
	Request *attempts.Exchange `json:"request"` // set by show

	errors int // of the filter and of plugins, also if on_error has handled them
	sent   comparedRequest
	chain  relay.ChainResult
}

// comparedRequest has the parts of a request that a preview compares. It is empty if no request is sent.
type comparedRequest struct {
	method, url string
	headers     map[string]string // by canonical name
	body        []byte
}

func (a *comparedRequest) equal(b *comparedRequest) bool {
	return a.method == b.method && a.url == b.url && maps.Equal(a.headers, b.headers) && bytes.Equal(a.body, b.body)
}

// outcome runs an event through the filter and the plugins. Each of the two waits for a turn among the dry runs.
func (v *previewVersion) outcome(ctx context.Context, e *relay.Event, attemptAt int64) (*previewOutcome, error) {
	if !subscribes(v.webhook, e) {
		return &previewOutcome{Outcome: outcomeDropped, Reason: "the webhook does not subscribe to the event"}, nil
	}
	if dropped, err := v.applyFilter(ctx, e); dropped != nil || err != nil {
		return dropped, err
	}

	o := &previewOutcome{}
	if err := v.runChain(ctx, e, attemptAt, &o.chain); err != nil {
		return nil, err
	}
	if o.chain.Verdict != relay.ChainDeliver {
		o.Reason = pluginReason(o.chain.StoppedBy, o.chain.StopReason)
	}
	for _, step := range o.chain.Steps {
		if step.Decision == relay.DecisionError {
			o.errors++
			o.Reason = pluginReason((&relay.Plugin{Name: step.Name, Version: step.Version}).Ref(), step.Reason)
		}
	}
	if err := destination.CheckResult(v.webhook, &o.chain); err != nil && o.chain.Verdict == relay.ChainDeliver {
		o.chain.Verdict, o.Reason = relay.ChainFail, err.Error()
	}
	switch o.chain.Verdict {
	case relay.ChainDeliver:
		o.Outcome, o.sent = outcomeDelivered, v.requestFor(&o.chain)
	case relay.ChainDrop:
		o.Outcome = outcomeDropped
		if o.chain.DroppedByError() {
			o.Outcome = outcomeFailed
		}
	case relay.ChainFail:
		o.Outcome = outcomeFailed
	}
	return o, nil
}

// applyFilter returns the outcome of an event that the filter drops or fails on, or nil if the event passes.
func (v *previewVersion) applyFilter(ctx context.Context, e *relay.Event) (dropped *previewOutcome, err error) {
	if v.filter == nil {
		return nil, nil
	}

	err = v.Plugins.RunExclusive(ctx, v.Tenant, func() error {
		switch passes, err := events.MatchFilter(v.filter, e.Type, e.Data); {
		case err != nil:
			dropped = &previewOutcome{Outcome: outcomeFailed, Reason: filterFails + err.Error(), errors: 1}
		case !passes:
			dropped = &previewOutcome{Outcome: outcomeDropped, Reason: "the filter does not match"}
		}
		return nil
	})
	return dropped, err
}

const filterFails = "the filter fails: "

// pluginReason returns a reason with the plugin that gave it. An upload has no version yet.
func pluginReason(ref, reason string) string {
	return strings.TrimSuffix(ref, "@0") + ": " + reason
}

func (v *previewVersion) runChain(ctx context.Context, e *relay.Event, attemptAt int64, out *relay.ChainResult) error {
	in := v.chainInput(e)
	in.WebhookID = v.webhook.ID
	in.WebhookName = v.webhook.Name
	in.AllowEncodedSlashes = v.webhook.AllowEncodedSlashes
	in.Headers = v.headers
	in.AttemptAt, in.DryRun = attemptAt, true
	if len(v.chain) == 0 {
		out.Body = in.Body
		return nil
	}
	return v.Plugins.DryRun(ctx, v.Tenant, v.chain, in, out)
}

func (v *previewVersion) requestFor(out *relay.ChainResult) comparedRequest {
	w := v.webhook
	sent := render.NewRequest(w, nil, out, v.Node.PublicURL)
	headers := map[string]string{"Content-Type": render.ContentTypeOf(w)}
	for _, h := range slices.Concat(v.headers, sent.Headers) {
		headers[textproto.CanonicalMIMEHeaderKey(h[0])] = h[1]
	}
	return comparedRequest{sent.Method, relay.JoinPath(w.URL, sent.Path), headers, sent.Body}
}

// show prepares an outcome for the response. Secrets are masked, because commands print it to the logs of builds.
func (v *previewVersion) show(o *previewOutcome, e *relay.Event, attemptAt int64, maskBody bool) {
	masker := secrets.NewMasker(v.Node.Keyring, v.webhook)
	o.Reason = masker.PluginText(o.Reason)
	if o.Outcome != outcomeDelivered {
		return
	}
	for i, h := range o.chain.Headers {
		if !render.IsContentType(h) {
			o.chain.Headers[i][1] = masker.Text(h[1])
		}
	}
	o.Request = v.dryRequest(v.webhook, e, attemptAt, &o.chain)
	o.Request.SetURL(relay.JoinPath(destination.MaskURL(v.webhook.URL), masker.Text(o.chain.Path)))
	if maskBody {
		o.Request.SetRequestBody([]byte(masker.Text(string(o.sent.body))))
	}
}
