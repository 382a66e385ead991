package applycmd

import (
	"context"
	"encoding/json"
	"strings"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/sdk/client"
)

// lossesOf returns the objects, deliveries and settings that the steps of a plan remove.
func (c *configuration) lossesOf(ctx context.Context, api *client.Client, steps []client.PlanStep) (losses cli.Losses) {
	var deleted []string
	for _, step := range steps {
		shown := c.mask.step(reportedStep{PlanStep: step})
		switch step.Action {
		case "update":
			losses.Add("the "+shown.subject(), removedBy(shown.Changes), "only settings in the files are kept")
		case "delete":
			deleted = append(deleted, shown.subject())
			if step.Kind == "webhook" {
				w, err := api.GetWebhook(ctx, step.ID)
				losses.AddDeletion(shown.subject(), w, err)
			}
		}
	}

	if deleted != nil {
		losses = append(losses, "--prune deletes "+shortList(deleted))
	}
	return losses
}

// removedBy returns the fields and the entries of lists that changes remove. Editing a schema removes no setting.
func removedBy(changes []client.Change) (removed []string) {
	for _, change := range changes {
		var was, is []string
		switch {
		case change.Old == nil || strings.HasPrefix(change.Field, "schema"):
		case change.New == nil:
			removed = append(removed, change.Field)
		case json.Unmarshal([]byte(*change.Old), &was) == nil && json.Unmarshal([]byte(*change.New), &is) == nil:
			for _, entry := range cli.MissingEntries(change.Field, was, is) {
				removed = append(removed, change.Field+" "+entry)
			}
		}
	}
	return removed
}

// warningsOf rewrites the warnings of a plan for people. It returns those that need consent as risks.
func (c *configuration) warningsOf(plan *client.Plan) (notes []client.Warning, risks []string) {
	for i := range plan.Warnings {
		w := &plan.Warnings[i]
		w.Message = c.locate(w.Field) + c.mask.message(w.Field, cli.InCommands(w.Message))

		if w.Code == "plugin_removed" {
			risks = append(risks, w.Message)
		} else {
			notes = append(notes, *w)
		}
	}
	return notes, risks
}
