package plugincmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/sdk/client"
)

// preview returns what the upload would change. Without --strict and --dry-run, the result is nil if no webhook uses
// the plugin, or if the user agrees to continue without a preview.
func (c *PushFlags) preview(ctx context.Context, s *cli.Session, file *cli.PluginFile) (*client.PluginPreview, error) {
	if !c.Strict && !c.DryRun {
		if newest, err := s.GetPlugin(ctx, file.Name); err != nil || len(newest.UsedBy) == 0 {
			return nil, nil // if the error matters, the upload has it too
		}
	}
	options, end := c.sending(s, file)
	p, err := s.PreviewPlugin(ctx, file.Name, file.Content, options)
	end()
	var e *client.Error
	switch {
	case err == nil:
		s.PrintWarnings(p.Warnings)
		return p, s.HidePreviews(&p.Raw, "/webhooks/*")
	case !errors.As(err, &e) || e.Code == "invalid" || ctx.Err() != nil:
		return nil, err
	}
	reason := cli.Explain(err).Error()
	if e.Code == "too_large" {
		reason = tooLarge(file)
	}
	if c.Strict || c.DryRun {
		return nil, errors.New("nothing was uploaded, because there is no preview: " + reason)
	}
	return nil, c.ConfirmLosses(ctx, s, []string{"there is no preview: " + reason})
}

// strictReason returns why --strict refuses a version, or "".
func strictReason(p *client.PluginPreview) string {
	switch t := p.Trial; {
	case t.Decision == "error" && t.Event == relay.InboundTrial:
		return "the new version failed its test " + cli.StripControl(t.Reason)
	case t.Decision == "error":
		return fmt.Sprintf("the new version failed its test with the sample of %s: %s", t.Event, cli.StripControl(t.Reason))
	}
	return cli.StrictReason(p.LeftOut, p.Webhooks...)
}

// warnNotCompared says for which webhooks a preview has compared nothing. ref is the new version.
func warnNotCompared(s *cli.Session, p *client.PluginPreview, ref string) {
	if p.Pinned > 0 {
		s.PrintWarnings([]client.Warning{{Message: fmt.Sprintf("no events were compared for %d %s a version. To compare "+
			"an uploaded version, run this with the webhook's config and other plugins: "+
			"edgerelay webhooks update NAME --plugin %s --dry-run --strict",
			p.Pinned, cli.Plural(p.Pinned, "webhook that names", "webhooks that name"), ref)}})
	} else if len(p.Webhooks) == 0 {
		s.PrintWarnings([]client.Warning{{Message: "no events were compared, because no webhook uses the plugin"}})
	}
}

// showWithoutUpload ends a push that uploads nothing. refusal is the reason of --strict, or "".
func showWithoutUpload(s *cli.Session, name string, p *client.PluginPreview, refusal string) error {
	err := s.Print(client.Answer{Raw: fmt.Appendf(nil, `{"preview":%s}`, p.Raw)}, func(w io.Writer) {
		if refusal == "" {
			cli.PrintPairs(w, "test", p.Trial.Event+": "+p.Trial.Decision, "reason", p.Trial.Reason)
			fmt.Fprintln(w, "Nothing was uploaded or sent.")
		}
	})
	if refusal != "" {
		return errors.New("nothing was uploaded, because " + refusal)
	}
	warnNotCompared(s, p, name+"@VERSION")
	return err
}

// showPushed prints the new version. The preview is part of its JSON, and may be nil.
func showPushed(s *cli.Session, p *client.Plugin, preview *client.PluginPreview) error {
	if preview != nil {
		if text := cli.NewFailures(preview.Webhooks...); text != "" {
			p.Warnings = append(p.Warnings, client.Warning{Message: text})
		}
		p.Raw = fmt.Appendf(p.Raw[:len(p.Raw)-len("}")], `,"preview":%s}`, preview.Raw)
		defer warnNotCompared(s, preview, ref(p))
	}
	return showPlugin(s, p, nil)
}

// correctedWebhooks returns the webhooks that use a new version, except those for which the preview shows no gain.
func correctedWebhooks(p *client.Plugin, preview *client.PluginPreview) []string {
	if preview == nil {
		return p.UsedBy
	}

	noGain := map[string]bool{}
	for _, w := range preview.Webhooks {
		noGain[w.WebhookID] = w.NewlyDelivered+w.Changed == 0 && !w.TimedOut
	}
	return slices.DeleteFunc(slices.Clone(p.UsedBy), func(id string) bool { return noGain[id] })
}

func printPreview(s *cli.Session, p *client.PluginPreview) {
	for i := range p.Webhooks {
		s.PrintPreview(s.Out, &p.Webhooks[i])
	}
	if p.LeftOut > 0 {
		fmt.Fprintf(s.Out, "The time ran out, so the preview left out %d %s.\n",
			p.LeftOut, cli.Plural(p.LeftOut, "webhook", "webhooks"))
	}
}
