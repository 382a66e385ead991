package webhooks

import (
	"cmp"
	"context"
	"reflect"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/dryrun"
)

// Preview compares the webhook with the one that an update with the same body would store.
func (h Handler) Preview(w *relay.Webhook) error {
	body, _, err := h.Body()
	if err != nil {
		return err
	}
	changed := *w
	in := Input{Handler: h, Webhook: &changed}
	if err := in.Apply(body); err != nil {
		return err
	}

	in.Warnings = append(in.Warnings, h.RemovedPlugins(w, &changed)...)

	was := cmp.Or(w.Batch, &relay.Batch{})
	now := cmp.Or(changed.Batch, &relay.Batch{})
	itemRulesDiffer := now.ItemSuccess != was.ItemSuccess || now.ItemGiveUp != was.ItemGiveUp
	if changed.Success != w.Success || changed.GiveUp != w.GiveUp || changed.BackOff != w.BackOff || itemRulesDiffer {
		in.warn("rules_not_previewed", "", "the rules for responses are not previewed, because a preview sends nothing")
	}

	shapeDiffers := now.Format != was.Format || now.Body != was.Body || now.Path != was.Path
	if (changed.Batch == nil) != (w.Batch == nil) || shapeDiffers {
		in.warn("batch_not_previewed", "batch", "the preview compares single events, so it doesn't show how batch "+
			"changes the request that the receiver gets, such as a JSON array instead of an object")
	}

	if !reflect.DeepEqual(changed.LatestOnly, w.LatestOnly) {
		in.warn("latest_only_not_previewed", "latest_only", "the preview compares single events, so it doesn't show "+
			"which events latest_only skips")
	}
	return h.WhileConnected(func(ctx context.Context) error {
		p := dryrun.Previewer{Runner: h.DryRuns.For(h.Request)}
		previews, err := p.CompareAll(ctx, []*relay.Webhook{w}, []*relay.Webhook{&changed})
		if err != nil {
			return err
		}
		return h.Succeed(200, previews[0], append(in.Warnings, p.Warnings...)...)
	})
}
