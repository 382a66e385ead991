// Package applycmd has the commands export and apply, which keep a tenant's configuration in files.
//
// The node validates the files and compares them with the tenant (POST /api/plan). apply then makes the steps of that
// plan with the ordinary routes, so each has its own audit record.
package applycmd

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"regexp"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/input/userinput"
	"github.com/omnisales/edgerelay/sdk/client"
)

// Apply makes a tenant match a directory.
type Apply struct {
	Remote cli.Connection `embed:""`

	File   []string `short:"f" required:"" sep:"none" placeholder:"DIR" help:"Directory with YAML files and the folder plugins, one YAML file, or - for standard input."`
	DryRun bool     `help:"Change nothing, and show the differences and previews. Exit code 4 if there are differences."`
	Prune  bool     `help:"Delete the webhooks, plugins, event types and inbound endpoints that the files don't name, except the webhooks of customers. A kind that the files don't list at all stays."`

	SkipTrials bool `help:"Use changed plugins and their configs without a test, for example if the samples don't fit them."`
	cli.Consent
}

// Help returns the text that follows the examples.
func (Apply) Help() string {
	return "The manual explains the files at /docs/apply."
}

// Run checks everything before it changes anything.
func (c *Apply) Run(ctx context.Context, s *cli.Session) error {
	vars := newVariables(ctx, s.Client)
	config, err := c.read(vars)
	if err != nil {
		return err
	}
	plan, err := c.plan(ctx, s, config)
	if err != nil {
		return err
	}
	if err := vars.checkHosts(plan.Steps); err != nil {
		return err
	}

	notes, risks := config.warningsOf(plan)
	s.PrintWarnings(append(vars.warnings(), notes...))
	config.maskPreviews(plan.Previews)

	r := newReport(s, plan, c.DryRun)
	losses := append(config.lossesOf(ctx, s.Client, plan.Steps), risks...)
	if !c.DryRun {
		if err := c.ConfirmLosses(ctx, s, losses); err != nil {
			return err
		}
		if err := r.finish(c.execute(ctx, s, config, plan.Steps, r)); err != nil {
			return err
		}

		s.OfferResends(ctx, r.correctedWebhooks(ctx), time.Time{})
		return nil
	}

	s.Warn(losses...)
	for _, step := range plan.Steps {
		r.add(config.mask.step(reportedStep{PlanStep: step}))
	}
	if err := r.finish(nil); err != nil || len(r.Steps)+len(r.Unresolved) == 0 {
		return err
	}
	return cli.ErrDrift
}

// read returns the configuration that the flags name.
func (c *Apply) read(vars *variables) (*configuration, error) {
	if len(c.File) != 1 {
		return nil, userinput.Mistake("--file must be given once; put several files into one directory")
	}
	path := c.File[0]

	info, err := os.Stat(path)
	oneFile := stream.MatchString(path) || err == nil && !info.IsDir()
	if c.Prune && oneFile {
		return nil, userinput.Mistake("--prune needs a directory, because one file or a pipe may have only a part " +
			"of the configuration; put all files into one directory, and name that")
	}

	config, err := readConfiguration(path, vars)
	if err != nil || !c.Prune {
		return config, err
	}
	return config, config.preparePrune(path)
}

func (c *Apply) plan(ctx context.Context, s *cli.Session, config *configuration) (*client.Plan, error) {
	plugins, err := config.pluginsJSON(ctx, s.Client)
	if err != nil {
		return nil, err
	}
	body := map[string]any{"prune": c.Prune, "preview": c.DryRun, "skip_trials": c.SkipTrials, "plugins": plugins}
	if config.settings != nil {
		body["settings"] = config.settings
	}
	for name, list := range config.lists {
		body[name] = list
	}
	plan, err := s.PlanConfiguration(ctx, body)
	e, ok := errors.AsType[*client.Error](err)
	switch {
	case err == nil:
		config.mask.addRemovedTokens(plan.Steps)
		err = config.limitDeletions(plan)
	case !ok:
	case e.Reason == relay.ReasonNoRoute:
		err = errors.New("the node has no route for apply; check the path of --server")
	case e.Status == http.StatusRequestEntityTooLarge:
		err = fmt.Errorf("%w. Upload large modules with `edgerelay plugins push` first", err)
	case e.Code == "invalid":
		message := config.mask.message(e.Field, cli.InCommands(e.Message))
		err = errors.New(config.locate(e.Field) + config.withPlaces(message, e.Field))
	default:
		e.Message = config.mask.text(e.Message)
	}
	return plan, err
}

// nameField matches the name of an item, such as webhooks[2].name. Its group is the list.
var nameField = regexp.MustCompile(`^(\w+)\[\d+\]\.name$`)

// withPlaces adds places in the files to the error of a name, which may refer to another item with the same name.
func (c *configuration) withPlaces(message, field string) string {
	m := nameField.FindStringSubmatch(field)
	if m == nil {
		return message
	}

	return regexp.MustCompile(`\b`+m[1]+`\[\d+\]`).ReplaceAllStringFunc(message, func(item string) string {
		if at, ok := c.places[item]; ok && item+".name" != field {
			return at.String()
		}
		return item
	})
}

func isUpload(step client.PlanStep) bool { return step.Kind == "plugin" && step.Action != "delete" }

// maxOvertaken is how often apply compares again because someone else has changed an object. The remaining steps then
// have no condition, so that apply also finishes next to another one that is always a step ahead.
const maxOvertaken = 5

// execute makes the steps. After the last upload it plans again, because only then are the version numbers known. It
// also does so if an object has changed since the plan, so that it reports what it really replaces.
func (c *Apply) execute(ctx context.Context, s *cli.Session, config *configuration,
	steps []client.PlanStep, r *report) error {
	overtaken := 0
	for len(steps) > 0 {
		if ctx.Err() != nil {
			return errors.New("interrupted")
		}
		if overtaken == maxOvertaken {
			steps[0].ETag = ""
		}

		// A request in progress is finished, because its response may have the only copy of a secret.
		done, err := config.send(context.WithoutCancel(ctx), s.Client, steps[0])
		if done.ETag != "" && cli.HasStatus(err, http.StatusPreconditionFailed) {
			overtaken++
			if steps, err = c.planAgain(ctx, s, config); err != nil {
				return err
			}
			continue
		}

		shown := config.mask.step(done)
		if err != nil {
			reason := config.mask.message(done.Field, cli.Explain(err).Error())
			return fmt.Errorf("%scannot %s %s: %s", config.locate(done.Field), done.Action, shown.subject(), reason)
		}
		r.add(shown)

		if steps = steps[1:]; isUpload(done.PlanStep) && !slices.ContainsFunc(steps, isUpload) {
			c.SkipTrials = true // they have passed
			if steps, err = c.planAgain(ctx, s, config); err != nil {
				return err
			}
			if slices.ContainsFunc(steps, isUpload) {
				return errors.New("someone else changed the plugins at the same time")
			}
		}
	}
	return nil
}

// planAgain returns the remaining steps, after a warning about any further losses.
func (c *Apply) planAgain(ctx context.Context, s *cli.Session, config *configuration) ([]client.PlanStep, error) {
	plan, err := c.plan(ctx, s, config)
	if err != nil {
		return nil, cli.Explain(err)
	}

	_, risks := config.warningsOf(plan)
	return plan.Steps, c.ConfirmLosses(ctx, s, append(config.lossesOf(ctx, s.Client, plan.Steps), risks...))
}

// send makes the request of a step.
func (c *configuration) send(ctx context.Context, api *client.Client,
	step client.PlanStep) (done reportedStep, err error) {
	done.PlanStep = step
	ctx = client.Confirmed(client.IfMatch(ctx, step.ETag)) // the user has agreed to the risks of the plan

	switch step.Action + " " + step.Kind {
	case "update settings":
		err = api.Do(ctx, http.MethodPatch, "/api/settings", step.Body, nil)
	case "create event_type", "update event_type":
		err = api.Do(ctx, http.MethodPut, "/api/event-types/"+url.PathEscape(step.Name), step.Body, nil)
	case "create inbound":
		var created client.Inbound
		err = api.Do(ctx, http.MethodPost, "/api/inbound", step.Body, &created)
		done.URL = created.URL
	case "update inbound", "pin inbound":
		err = api.Do(ctx, http.MethodPatch, "/api/inbound/"+step.Name, step.Body, nil)
	case "create plugin", "update plugin":
		f := c.plugins[slices.IndexFunc(c.plugins, func(f pluginFile) bool { return f.ref == step.Name })]
		_, err = api.PushPlugin(ctx, f.Name, f.Content, client.PushOptions{MediaType: f.MediaType})
	case "create webhook":
		var sent, created struct{ ID, Secret string }
		err = cmp.Or(api.Do(ctx, http.MethodPost, "/api/webhooks", step.Body, &created), json.Unmarshal(step.Body, &sent))
		done.ID, done.Secret = created.ID, cli.Unless(sent.Secret != "", created.Secret)
	case "update webhook", "pin webhook":
		err = api.Do(ctx, http.MethodPatch, "/api/webhooks/"+step.ID, step.Body, nil)
	case "delete webhook":
		err = api.DeleteWebhook(ctx, step.ID)
	case "delete inbound":
		err = api.DeleteInbound(ctx, step.Name)
	case "delete plugin":
		err = api.DeletePlugin(ctx, step.Name)
	case "delete event_type":
		err = api.DeleteEventType(ctx, step.Name)
	default:
		err = errors.New("this program is older than the node; upgrade it")
	}
	return done, err
}
