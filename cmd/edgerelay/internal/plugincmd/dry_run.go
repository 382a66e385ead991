package plugincmd

import (
	"bytes"
	"cmp"
	"context"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/plugins/tck"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
	"github.com/omnisales/edgerelay/sdk/client"
)

// dryRun returns the result of a local run in the format of the API. w may be nil.
func dryRun(w *client.Webhook, in *relay.ChainInput, result *relay.ChainResult) (*client.DryRun, error) {
	step, o := &result.Steps[0], tck.OutcomeOf(result)
	run := &client.DryRun{Headers: o.Headers, Fuel: o.Fuel, MemoryBytes: o.MemoryBytes}
	run.PluginRun = client.PluginRun{Name: step.Name, Version: step.Version, Decision: o.Decision, Reason: o.Reason, DurationUS: o.DurationUS,
		Logs: []client.PluginLog{}, Input: in.Body, Output: o.Output, OutputType: o.ContentType}
	for _, line := range o.Logs {
		run.Logs = append(run.Logs, client.PluginLog(line))
	}
	if o.Raw != nil {
		run.Output, _ = json.Marshal(o.Raw) // cannot fail for a string
	} else {
		run.OutputBase64 = base64.StdEncoding.EncodeToString(o.RawBytes)
	}

	w = cmp.Or(w, &client.Webhook{URL: "https://receiver.example/webhook"})
	if err := checkResult(w, result); err != nil {
		run.Decision = relay.DecisionError
		run.Reason = err.Error()
	} else if result.Verdict == relay.ChainDeliver {
		run.Request = localRequest(w, result, run.OutputBase64)
	}

	var err error
	run.Raw, err = json.Marshal(run)
	return run, err
}

// checkResult returns an error if a webhook's receiver can't take a result.
func checkResult(w *client.Webhook, result *relay.ChainResult) error {
	receiver := &relay.Webhook{URL: w.URL}
	if w.Batch != nil {
		receiver.Batch = &relay.Batch{Format: w.Batch.Format, Path: w.Batch.Path}
	}
	return destination.CheckResult(receiver, result)
}

// localRequest returns the request for a result, without the headers that a node adds and the webhook's format. binary is
// the body in base64 if it is not UTF-8.
func localRequest(w *client.Webhook, result *relay.ChainResult, binary string) *client.Exchange {
	x := &client.Exchange{Method: cmp.Or(result.Method, w.Method, "POST"), URL: relay.JoinPath(w.URL, result.Path),
		Headers: map[string]string{}, Body: string(result.Body)}
	if kind := destination.KindOf(w.URL); kind.IsTombstone(x.Method) {
		x.Body = ""
		binary = ""
	} else if !kind.Requests {
		x.Method = ""
	}
	if binary != "" {
		x.Body, x.BodyEncoding, x.BodyBase64 = binary, "base64", binary
	}
	contentType := "application/json"
	for _, h := range result.Headers {
		if strings.EqualFold(h[0], "Content-Type") {
			contentType = h[1]
		} else {
			x.Headers[h[0]] = h[1]
		}
	}
	x.Headers["Content-Type"] = cmp.Or(result.ContentType, contentType)
	return x
}

// sensitiveParts returns what a dry run must not print into a log. eventType is "" for a built-in sample.
func (c *pluginTestCmd) sensitiveParts(ctx context.Context, s *cli.Session, eventType string) cli.Sensitive {
	switch {
	case s.TrialIsReal(ctx, c.TrialFlags, eventType):
		return cli.Sensitive{Values: append(cli.RequestValues("/request"),
			"/input", "/output", "/output_base64", "/headers/*", "/reason", "/logs/*/message")}
	case c.Webhook != "" && cli.NamesPluginFile(c.Name): // a node masks the webhook's secrets itself
		return cli.Sensitive{Values: []string{"/headers/*", "/request/headers/*"}, URLs: []string{"/request/url"}}
	}
	return cli.Sensitive{}
}

// showDecision prints a dry run. It returns an error if the plugin failed.
func showDecision(s *cli.Session, run *client.DryRun, sensitive cli.Sensitive) error {
	if err := s.Hide(run, &run.Raw, sensitive); err != nil {
		return err
	}

	if err := s.Print(run.Answer, func(w io.Writer) { showDryRun(w, run) }); err != nil || run.Decision != "error" {
		return err
	}
	return errors.New("the plugin failed: " + cli.StripControl(run.Reason))
}

func showDryRun(w io.Writer, run *client.DryRun) {
	cli.PrintRun(w, &run.PluginRun)
	cli.PrintPairs(w, "cost", fmt.Sprintf("%d instructions, memory %s", run.Fuel, cli.Size(int(run.MemoryBytes))))
	for _, name := range slices.Sorted(maps.Keys(run.Headers)) {
		fmt.Fprintf(w, "header  %s\n", cli.StripControl(name+": "+run.Headers[name]))
	}
	showJSON(w, "input", run.Input)
	if x := run.Request; x != nil {
		cli.PrintPairs(w, "request", strings.TrimSpace(x.Method+" "+x.URL), "type", x.Headers["Content-Type"])
	}
	var text string
	if binary, _ := base64.StdEncoding.DecodeString(run.OutputBase64); len(binary) > 0 {
		fmt.Fprintf(w, "output, raw, %d bytes\n%s", len(binary), hex.Dump(binary))
	} else if run.OutputType != "" && json.Unmarshal(run.Output, &text) == nil && text != cli.Hidden {
		fmt.Fprintf(w, "output, raw, %d bytes\n%s\n", len(text), text) // the session escapes control characters
	} else {
		showJSON(w, "output", run.Output)
	}
}

func showJSON(w io.Writer, name string, text json.RawMessage) {
	var pretty bytes.Buffer
	if string(text) != "null" && json.Indent(&pretty, text, "", "  ") == nil {
		fmt.Fprintf(w, "%s\n%s\n", name, pretty.Bytes())
	}
}
