package plugincmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/plugins/javascript"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/sdk/client"
)

type pluginPushCmd struct {
	File string `arg:"" type:"existingfile" help:"Script or WebAssembly module, such as cents.js or redact.wasm."`
	Name string `placeholder:"NAME" help:"Name of the plugin. Default: the file's name without its ending."`
	PushFlags
}

// PushFlags are the flags of the commands that create a version.
type PushFlags struct {
	Event  string `placeholder:"TYPE" help:"Event type whose sample is used for the test."`
	Strict bool   `help:"Upload nothing and exit with code 1 if the version fails its test, newly fails in the preview, or is too slow for the preview."`
	DryRun bool   `help:"Upload nothing, and show the test and the preview."`
	cli.Consent
}

// Run uploads the file.
func (c *pluginPushCmd) Run(ctx context.Context, s *cli.Session) error {
	file, err := cli.ReadPluginFile(c.File)
	if err != nil {
		return err
	}
	file.Name = cmp.Or(c.Name, file.Name)
	if !relay.ValidPluginName(file.Name) {
		return fmt.Errorf("%q is not a valid plugin name, which has 1 to %d of a-z 0-9 _ -: use --name %s",
			file.Name, relay.MaxPluginName, suggestName(file.Name))
	}

	p, preview, err := c.push(ctx, s, file)
	if p == nil {
		return err
	}
	if err := showPushed(s, p, preview); err != nil {
		return err
	}

	s.OfferResends(ctx, correctedWebhooks(p, preview), time.Time{})
	return nil
}

// push previews and uploads a module. A version that fails needs consent before it takes effect. The version is nil
// after an error or a dry run.
func (c *PushFlags) push(
	ctx context.Context, s *cli.Session, file *cli.PluginFile,
) (*client.Plugin, *client.PluginPreview, error) {
	preview, err := c.preview(ctx, s, file)
	if err != nil {
		return nil, nil, err
	}
	if preview != nil {
		if !s.JSON {
			printPreview(s, preview)
		}
		if refusal := cli.Unless(!c.Strict, strictReason(preview)); refusal != "" || c.DryRun {
			return nil, nil, showWithoutUpload(s, file.Name, preview, refusal)
		}

		// After a failed trial, the question follows the upload.
		if text := cli.NewFailures(preview.Webhooks...); text != "" && preview.Trial.Decision != "error" {
			if err := c.ConfirmLosses(ctx, s, []string{text}); err != nil {
				return nil, nil, err
			}
		}
	}

	p, err := c.upload(ctx, s, file, c.Strict || !c.Yes)
	if e, ok := errors.AsType[*client.Error](err); ok {
		switch {
		case e.Code == client.CodeTrialFailed && !c.Strict:
			if err := c.ConfirmLosses(ctx, s, []string{e.Message}); err != nil {
				return nil, nil, err
			}

			p, err = c.upload(ctx, s, file, false)
			if err == nil { // the user has just read about the failed test
				p.Warnings = slices.DeleteFunc(p.Warnings, func(w client.Warning) bool { return w.Code == "plugin_trial_failed" })
			}
		case e.Code == "too_large":
			e.Message = tooLarge(file)
		}
	}
	return p, preview, err
}

// tooLarge explains why a node has refused a file without reading it.
func tooLarge(file *cli.PluginFile) string {
	message := fmt.Sprintf("the plugin has %s, more than this node takes: make it smaller, "+
		"or raise the node's --plugin-module-bytes", cli.Size(len(file.Content)))
	return javascript.WithLargestImports(message, file.Content)
}

// upload sends the module and shows the progress.
func (c *PushFlags) upload(
	ctx context.Context, s *cli.Session, file *cli.PluginFile, rejectFailedTrial bool,
) (*client.Plugin, error) {
	options, end := c.sending(s, file)
	defer end()
	options.RejectFailedTrial = rejectFailedTrial
	return s.PushPlugin(ctx, file.Name, file.Content, options)
}

// sending returns the options of a request with the module, and shows the progress until end is called.
func (c *PushFlags) sending(s *cli.Session, file *cli.PluginFile) (_ client.PushOptions, end func()) {
	bar := cli.NewProgress(s.Err, int64(len(file.Content)))
	end = bar.Follow(func() string {
		if sent := int(bar.Done.Load()); sent < len(file.Content) {
			return cli.Size(sent) + " sent"
		}
		return fmt.Sprintf("sent %s, compiling and testing (%.0f s)", cli.Size(len(file.Content)), time.Since(bar.Started).Seconds())
	})
	return client.PushOptions{MediaType: file.MediaType, Event: c.Event, Progress: func(sent int) { bar.Done.Store(int64(sent)) }}, end
}

// suggestName derives a valid plugin name from a file name. For example, My-Plugin.v2 becomes my-plugin.
func suggestName(file string) string {
	name, _, _ := strings.Cut(strings.ToLower(file), ".")
	name = strings.Map(func(r rune) rune {
		if relay.ValidPluginName(string(r)) || r == '_' {
			return r
		}
		return '-'
	}, name)
	name = strings.Trim(name, "-_")
	name = name[:min(len(name), relay.MaxPluginName)]
	return cmp.Or(name, "NAME")
}
