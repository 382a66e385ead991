package applycmd

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/sdk/client"
)

// report is the output of apply. As text, it prints each step at once.
type report struct {
	session *cli.Session

	Tenant   string           `json:"store"`
	DryRun   bool             `json:"dry_run"`
	Steps    []reportedStep   `json:"steps"`
	Previews []client.Preview `json:"previews"`
	LeftOut  int              `json:"left_out"`

	// Unresolved has the differences that no step can remove.
	Unresolved []client.Warning `json:"unresolved,omitempty"`
}

func newReport(s *cli.Session, plan *client.Plan, dryRun bool) *report {
	r := &report{
		session: s, Tenant: plan.Tenant, DryRun: dryRun, Steps: []reportedStep{},
		Previews: plan.Previews, LeftOut: plan.LeftOut,
	}
	for _, w := range plan.Warnings {
		if w.Code == "secret_kept" || w.Code == "refresh_token_kept" {
			r.Unresolved = append(r.Unresolved, w)
		}
	}
	return r
}

type reportedStep struct {
	client.PlanStep
	Secret string `json:"secret,omitempty"` // generated for a new webhook
	URL    string `json:"url,omitempty"`    // of a new inbound endpoint
}

func (s reportedStep) subject() string {
	name := s.Name
	if s.Action == "pin" {
		name += " to its current plugins during the uploads"
	}

	switch s.Kind {
	case "settings":
		return "settings"
	case "inbound":
		return "inbound endpoint " + name
	}
	return strings.ReplaceAll(s.Kind, "_", " ") + " " + name
}

func (r *report) line(format string, values ...any) {
	if !r.session.JSON {
		fmt.Fprintln(r.session.Out, cli.StripControl(fmt.Sprintf(format, values...)))
	}
}

var pastTense = map[string]string{"create": "created", "update": "updated", "delete": "deleted", "pin": "pinned"}

// add adds a step that masker.step has returned.
func (r *report) add(step reportedStep) {
	step.ETag = "" // equal differences give equal reports
	if step.Secret != "" && !r.session.ShowsValues {
		step.Secret = cli.Hidden
		r.session.NoteHidden()
	}
	r.Steps = append(r.Steps, step)

	if r.DryRun {
		r.line("would %s %s", step.Action, step.subject())
	} else {
		r.line("%s %s", pastTense[step.Action], step.subject())
	}
	if step.Secret != "" {
		r.line("  secret: %s", r.session.DescribeSecret(step.Secret, step.ID))
	}
	if step.URL != "" {
		r.line("  url: %s   (enter it at the provider)", step.URL)
	}
	for _, c := range step.Changes {
		was, is := *cmp.Or(c.Old, new("")), *cmp.Or(c.New, new(""))
		if len(was)+len(is) > 400 {
			was, is = cli.Excerpts([]rune(was), []rune(is))
		}
		if was == is {
			r.line("  ~ %s: a masked value differs", c.Field)
			continue
		}
		if was != "" && step.Action == "update" {
			r.line("  - %s: %s", c.Field, was)
		}
		if is != "" && (step.Action == "update" || r.DryRun) {
			r.line("  + %s: %s", c.Field, is)
		}
	}
}

// correctedWebhooks returns the ids of the webhooks whose filter or plugins the steps have changed.
func (r *report) correctedWebhooks(ctx context.Context) (ids []string) {
	selectsEvents := func(c client.Change) bool { return c.Field == "filter" || strings.HasPrefix(c.Field, "plugins") }

	for _, step := range r.Steps {
		switch {
		case step.Action != "update":
		case step.Kind == "webhook" && slices.ContainsFunc(step.Changes, selectsEvents):
			ids = append(ids, step.ID)
		case step.Kind == "plugin":
			if p, err := r.session.GetPlugin(ctx, step.Name); err == nil { // the result is only for a hint
				ids = append(ids, p.UsedBy...)
			}
		}
	}

	slices.Sort(ids)
	return slices.Compact(ids)
}

func (r *report) printJSON() error {
	text, err := json.Marshal(r)
	if err != nil {
		return err
	}

	raw := json.RawMessage(text)
	if err := r.session.HidePreviews(&raw, "/previews/*"); err != nil {
		return err
	}
	return r.session.PrintRaw(raw)
}

// finish prints the end of the report, also after a failure. It returns the error of the command.
func (r *report) finish(failure error) error {
	n := len(r.Steps)
	changes := fmt.Sprintf("%d %s", n, cli.Plural(n, "change", "changes"))
	if failure != nil {
		failure = fmt.Errorf("%w. Stopped after %s; apply again to continue", failure, changes)
	}
	if r.session.JSON {
		return cmp.Or(failure, r.printJSON())
	}
	for i := range r.Previews {
		r.session.PrintPreview(r.session.Out, &r.Previews[i])
	}
	if r.LeftOut > 0 {
		r.line("The preview reached its limit and left out %d %s.", r.LeftOut, cli.Plural(r.LeftOut, "webhook", "webhooks"))
	}
	for _, w := range r.Unresolved {
		r.line("differs: %s", w.Message)
	}

	switch {
	case failure != nil:
	case n == 0 && r.Unresolved != nil:
		r.line("No changes are possible, but the tenant %s differs from the files.", r.Tenant)
	case n == 0:
		r.line("No changes: the tenant %s matches the files.", r.Tenant)
	case r.DryRun:
		r.line("Would make %s in the tenant %s.", changes, r.Tenant)
	default:
		r.line("Made %s in the tenant %s.", changes, r.Tenant)
	}
	return failure
}
