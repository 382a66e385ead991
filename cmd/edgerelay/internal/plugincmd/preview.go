package plugincmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/sdk/client"
)

// preview returns what the upload would change. Without --strict, nothing depends on it, so the result is nil if no
// webhook uses the plugin or the node has no preview for it.
func (c *pluginPushCmd) preview(ctx context.Context, s *cli.Session, file *pluginFile) (*client.PluginPreview, error) {
	if !c.Strict {
		if newest, err := s.GetPlugin(ctx, c.Name); err != nil || len(newest.UsedBy) == 0 {
			return nil, nil // if the error matters, the upload has it too
		}
	}
	options, end := c.sending(s, file)
	p, err := s.PreviewPlugin(ctx, c.Name, file.content, options)
	end()
	var e *client.Error
	switch {
	case err == nil:
		s.PrintWarnings(p.Warnings)
		return p, nil
	case !errors.As(err, &e) || e.Code == "invalid" || ctx.Err() != nil:
		return nil, err
	}
	reason := cli.Explain(err).Error()
	switch e.Code {
	case client.CodeNotFound:
		reason = "the node is older than this program; upgrade it"
	case "too_large": // an older node accepts only small bodies for a route that it does not know
		reason = "the module is larger than the node's --plugin-module-bytes, or the node is older than this program"
	}
	if c.Strict {
		return nil, errors.New("nothing was uploaded, because --strict needs a preview: " + reason)
	}
	s.PrintWarnings([]client.Warning{{Message: "there is no preview: " + reason}})
	return nil, nil
}

// newFailures returns a sentence about the events that only the new version fails on, or "". p may be nil.
func newFailures(p *client.PluginPreview) string {
	if p == nil {
		return ""
	}
	deliveries := 0
	for _, w := range p.Webhooks {
		deliveries += w.NewlyFailing
	}
	return cli.Unless(deliveries == 0, fmt.Sprintf("the new version newly fails in %d %s of the preview",
		deliveries, cli.Plural(deliveries, "delivery", "deliveries")))
}

// minCompared is how many deliveries --strict needs from a preview that ran out of time. It does not need all, because
// the time is never enough for a plugin with many webhooks.
const minCompared = 1000

// tooFewCompared returns a sentence if the preview ran out of time too early for --strict, or "".
func tooFewCompared(p *client.PluginPreview) string {
	deliveries, timedOut := 0, p.LeftOut > 0
	for _, w := range p.Webhooks {
		deliveries, timedOut = deliveries+w.Events, timedOut || w.TimedOut
	}
	return cli.Unless(!timedOut || deliveries >= minCompared, fmt.Sprintf("the preview ran out of time after %d of "+
		"%d deliveries; make the plugin faster, or push without --strict", deliveries, minCompared))
}

// checkStrict prints the preview and returns an error if the version fails its trial, newly fails or is too slow.
func checkStrict(s *cli.Session, p *client.PluginPreview) error {
	reason := cmp.Or(newFailures(p), tooFewCompared(p))
	if t := p.Trial; t.Decision == "error" {
		reason = fmt.Sprintf("the new version failed its trial with the sample of %s: %s", t.Event, cli.StripControl(t.Reason))
	}
	if reason == "" {
		return nil
	}
	answer := client.Answer{Raw: fmt.Appendf(nil, `{"preview":%s}`, p.Raw)}
	if err := s.Print(answer, func(w io.Writer) { printPreview(w, p) }); err != nil {
		return err
	}
	return errors.New("nothing was uploaded, because " + reason)
}

// showPushed prints the new version, followed by the preview if it is not nil.
func showPushed(s *cli.Session, p *client.Plugin, preview *client.PluginPreview) error {
	if preview == nil {
		return showPlugin(s, p, nil)
	}
	if text := newFailures(preview); text != "" {
		p.Warnings = append(p.Warnings, client.Warning{Message: text + "; --strict refuses such a version"})
	}
	p.Raw = fmt.Appendf(p.Raw[:len(p.Raw)-len("}")], `,"preview":%s}`, preview.Raw)
	err := showPlugin(s, p, nil)
	if !s.JSON {
		printPreview(s.Out, preview)
	}
	return err
}

func printPreview(w io.Writer, p *client.PluginPreview) {
	for i := range p.Webhooks {
		cli.PrintPreview(w, &p.Webhooks[i])
	}
	if p.LeftOut > 0 {
		fmt.Fprintf(w, "The time ran out, so the preview left out %d %s.\n", p.LeftOut, cli.Plural(p.LeftOut, "webhook", "webhooks"))
	}
}
