package plugincmd

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/plugins"
	"github.com/omnisales/edgerelay/plugins/javascript"
	"github.com/omnisales/edgerelay/plugins/tck"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/canonical"
	"github.com/omnisales/edgerelay/relay/events/catalogue"
	"github.com/omnisales/edgerelay/relay/input/userinput"
	"github.com/omnisales/edgerelay/sdk/client"
)

// nodeLimits has the flags of a node that decide whether a plugin passes. Zero means the node's default.
type nodeLimits struct {
	PluginModuleBytes int   `placeholder:"BYTES" help:"Size limit for a file, if your nodes have this flag."`
	PluginMemoryBytes int64 `placeholder:"BYTES" help:"Memory limit for a file, if your nodes have this flag."`
	PluginFuel        int64 `placeholder:"N" help:"CPU limit for a file, if your nodes have this flag."`
	MaxEventBytes     int   `placeholder:"BYTES" help:"Event size limit for a file, if your nodes have this flag."`
	StrictNumbers     bool  `help:"Reject inexact numbers in a file's output, if your nodes have this flag."`
}

// local tests a module file on this machine. It needs a node only for a tenant's events, samples and webhooks.
func (c *pluginTestCmd) local(ctx context.Context, s *cli.Session) error {
	var in *relay.ChainInput
	var config []byte
	var w *client.Webhook
	var err error
	if c.Cases == "" {
		in, config, w, err = c.localInput(ctx, s)
	} else if c.TrialFlags != (cli.TrialFlags{}) || c.Config != "" || c.Webhook != "" {
		err = userinput.Mistake("--cases has the events and configurations: remove the flags for an event, --plugin-config and --webhook")
	}
	if err != nil {
		return err
	}
	l, err := openLocalPlugin(ctx, c.Name, c.nodeLimits)
	if err != nil {
		return err
	}
	defer l.close()
	if c.Cases != "" {
		return l.check(ctx, s, c.Cases)
	}

	result, err := l.run(in, config)
	if err != nil {
		return err
	}
	run, err := dryRun(w, in, result)
	if err != nil {
		return err
	}

	_, builtIn := catalogue.New().Find(0, c.Event)
	return showDecision(s, run, c.sensitiveParts(ctx, s, cli.Unless(builtIn, c.Event)))
}

// localInput returns the input of a chain for the event that the flags select, the plugin's config, and the webhook
// if there is one.
func (c *pluginTestCmd) localInput(ctx context.Context, s *cli.Session) (in *relay.ChainInput, config []byte, w *client.Webhook, err error) {
	if config, w, err = c.config(ctx, s); err != nil {
		return nil, nil, nil, err
	}
	if in, config, err = c.localEvent(ctx, s, config); err != nil || w == nil {
		return in, config, nil, err
	}
	in.WebhookID = w.ID
	in.WebhookName = w.Name
	in.Customer = cmp.Or(in.Customer, w.Customer)
	in.AllowEncodedSlashes = w.AllowEncodedSlashes
	for name, value := range w.Headers {
		in.Headers = append(in.Headers, [2]string{name, value})
	}
	return in, config, w, nil
}

// localEvent is localInput without the data of a webhook.
func (c *pluginTestCmd) localEvent(ctx context.Context, s *cli.Session, given []byte) (in *relay.ChainInput, config []byte, err error) {
	test := tck.Case{Event: c.Event, Config: given, OrderingKey: c.OrderingKey, Customer: c.Customer, Channels: c.Channels}
	if c.EventID == "" {
		if test.Data, err = cli.ReadOptionalJSON(c.Data); err != nil {
			return nil, nil, err
		}

		_, builtIn := catalogue.New().Find(0, c.Event)
		if test.Data == nil && !builtIn && relay.ValidTypeName(c.Event) {
			test.Data, err = exampleData(ctx, s, c.Event)
			if err != nil {
				return nil, nil, fmt.Errorf("there is no sample of %s, so use --data: %s", c.Event, cli.Explain(err))
			}
		}
		return test.Input()
	}
	if _, err := c.Trial(); err != nil {
		return nil, nil, err
	}
	e, err := s.GetEvent(ctx, c.EventID, c.OrderingKey)
	if err != nil {
		return nil, nil, err
	}
	if string(e.Data) == "null" {
		return nil, nil, fmt.Errorf("the event %s has no data any more: it was erased or has expired", c.EventID)
	}
	test = tck.Case{
		Event: e.Event, Data: e.Data, Config: given,
		OrderingKey: e.OrderingKey, Customer: e.Customer, Channels: e.Channels,
	}
	if in, config, err = test.Input(); err != nil {
		return nil, nil, err
	}
	data, _, err := canonical.Append(nil, e.Data)
	past := relay.Event{ID: e.ID, Type: e.Event, CreatedAt: e.CreatedAt.Unix(), Data: data}
	in.EventID, in.CreatedAt, in.Body = past.ID, past.CreatedAt, past.AppendBody(nil)
	return in, config, err
}

// exampleData returns the data with which the node would test an event type: the tenant's sample, or else the newest
// event, or else the sample of an inbound endpoint's provider.
func exampleData(ctx context.Context, s *cli.Session, eventType string) (json.RawMessage, error) {
	data, err := tenantData(ctx, s, eventType)
	if err == nil {
		return data, nil
	}

	endpoint, _, _ := strings.Cut(eventType, ".")
	if _, lookupErr := s.GetInbound(ctx, endpoint); lookupErr != nil {
		return nil, err
	}

	for t, err := range s.ListExpectedEventTypes(ctx) {
		if err != nil {
			return nil, err
		}
		if t.Name == eventType && string(t.Sample) != "null" {
			return t.Sample, nil
		}
	}
	return json.RawMessage("{}"), nil
}

// tenantData returns the tenant's sample of an event type, or else the data of its newest event.
func tenantData(ctx context.Context, s *cli.Session, eventType string) (json.RawMessage, error) {
	t, err := s.GetEventType(ctx, eventType)
	if err != nil {
		return nil, err
	}
	if len(t.Sample) > 0 && string(t.Sample) != "null" && !t.ProviderSample {
		return t.Sample, nil
	}

	const candidates = 20 // the newest ones may have been erased
	for e, err := range s.ListEvents(ctx, client.EventFilter{Event: eventType, Limit: candidates}) {
		if err != nil {
			return nil, err
		}
		if string(e.Data) != "null" {
			return e.Data, nil
		}
	}
	return nil, errors.New("the node has no recent event of this type")
}

// addSample gives the node's sample to a case without data, unless its type is built in. If there is none, running
// the case asks for data.
func addSample(ctx context.Context, s *cli.Session, c *tck.Case) {
	_, builtIn := catalogue.New().Find(0, c.Event)
	if c.Data != nil || c.Body != nil || builtIn || !relay.ValidTypeName(c.Event) {
		return
	}

	if t, err := s.GetEventType(ctx, c.Event); err == nil && string(t.Sample) != "null" {
		c.Data = t.Sample
	}
}

// localPlugin is a module loaded into a plugin host of this process.
type localPlugin struct {
	host   *plugins.Host
	plugin relay.Plugin
	cache  *compiledPlugins
	limits nodeLimits
}

func openLocalPlugin(ctx context.Context, file string, limits nodeLimits) (*localPlugin, error) {
	f, err := cli.ReadPluginFile(file)
	if err != nil {
		return nil, err
	}
	module := f.Content
	if f.MediaType == cli.ScriptType {
		if module, err = javascript.Pack(f.Content); err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
	}
	l := &localPlugin{limits: limits}
	l.plugin = relay.Plugin{Name: f.Name, Version: 1, Size: len(module), AttemptClock: true}
	if l.cache, err = openCompiledPlugins(); err != nil {
		return nil, err
	}
	if err := l.load(ctx, module); err != nil {
		l.close()
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	return l, nil
}

// load applies the same checks to the module as an upload.
func (l *localPlugin) load(ctx context.Context, module []byte) error {
	compile, err := CompileCommand()
	if err != nil {
		return err
	}

	l.host, err = plugins.Open(plugins.Options{
		Dir:           l.cache.dir,
		Compile:       compile,
		NoDeliveries:  true,
		Module:        func(string) ([]byte, error) { return module, nil },
		MaxOutput:     l.limits.MaxEventBytes,
		StrictNumbers: l.limits.StrictNumbers,
		Limits: plugins.Limits{
			ModuleBytes: l.limits.PluginModuleBytes,
			Memory:      l.limits.PluginMemoryBytes,
			Fuel:        l.limits.PluginFuel,
			Cache:       maxCompiledPlugins,
		},
	})
	if err != nil {
		return err
	}
	trial, _, err := new(tck.Case).Input()
	if err != nil {
		return err
	}
	found, err := l.host.Inspect(ctx, l.plugin.Tenant, module, trial)
	if err != nil {
		return err
	}
	l.plugin.SHA256 = found.SHA256
	return nil
}

func (l *localPlugin) close() {
	if l.host != nil {
		l.host.Close()
	}
	l.cache.close()
}

// run calls the plugin. The error means that a node would not accept the event.
func (l *localPlugin) run(in *relay.ChainInput, config []byte) (*relay.ChainResult, error) {
	if err := relay.CheckEventSize(len(in.Body), cmp.Or(l.limits.MaxEventBytes, relay.MaxEventBytes)); err != nil {
		return nil, err
	}

	in.AttemptAt = cmp.Or(in.AttemptAt, time.Now().UnixMilli())
	result := new(relay.ChainResult)
	use := relay.ChainEntry{Name: l.plugin.Name, Config: config, OnError: relay.OnErrorRetry}
	l.host.Run([]relay.ResolvedPlugin{{Use: use, Plugin: &l.plugin}}, in, result)
	return result, nil
}

// check runs the test cases in a file.
func (l *localPlugin) check(ctx context.Context, s *cli.Session, file string) error {
	text, err := cli.ReadJSON(file)
	if err != nil {
		return err
	}
	cases, err := tck.ParseCases(text)
	if err != nil {
		return fmt.Errorf("%s: %w", file, err)
	}
	failed := 0
	for i := range cases {
		addSample(ctx, s, &cases[i])
		faults, err := l.faults(&cases[i])
		if err != nil {
			return fmt.Errorf("%s: %s: %w", file, cases[i].About, err)
		}
		verdict := "ok    "
		if len(faults) > 0 {
			verdict = "FAILED"
			failed++
		}
		fmt.Fprintln(s.Out, verdict, cli.StripControl(cases[i].About))
		for _, fault := range faults {
			fmt.Fprintln(s.Out, "  "+cli.StripControl(fault))
		}
	}
	if failed > 0 {
		return fmt.Errorf("%d of %d cases failed", failed, len(cases))
	}
	return nil
}

func (l *localPlugin) faults(c *tck.Case) ([]string, error) {
	in, config, err := c.Input()
	if err != nil {
		return nil, err
	}

	result, err := l.run(in, config)
	if err != nil {
		return nil, err
	}
	return c.Faults(tck.OutcomeOf(result))
}
