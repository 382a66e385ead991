// Package webhookcmd has the commands for webhooks, their logs, failures and jobs.
package webhookcmd

import (
	"context"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
)

// Webhooks has the commands on webhooks.
type Webhooks struct {
	Remote cli.Connection `embed:""`

	Create       webhookCreateCmd   `cmd:"" help:"Create a webhook. Prints its signing secret once: at a terminal, or with -o json."`
	List         webhookListCmd     `cmd:"" help:"List webhooks."`
	Get          webhookGetCmd      `cmd:"" help:"Show a webhook."`
	Update       webhookUpdateCmd   `cmd:"" help:"Update a webhook. Settings without a flag stay as they are."`
	Delete       webhookDeleteCmd   `cmd:"" help:"Delete webhooks and cancel their waiting deliveries."`
	Test         webhookTestCmd     `cmd:"" help:"Send a test event. Exit code 1 if the delivery fails."`
	Filter       webhookFilterCmd   `cmd:"" help:"Test a filter on an event. Exit code 1 if the filter fails."`
	Logs         webhookLogsCmd     `cmd:"" help:"List delivery attempts, newest first."`
	Stats        webhookStatsCmd    `cmd:"" help:"Show delivery statistics of the last hour, day or week, or of a time range."`
	Failures     webhookFailuresCmd `cmd:"" help:"List failed deliveries of one webhook or of all, newest first."`
	Resend       webhookResendCmd   `cmd:"" help:"Send events again: one event, a time range, or failed deliveries."`
	Skip         webhookSkipCmd     `cmd:"" help:"Skip waiting events instead of sending them."`
	Dismiss      webhookDismissCmd  `cmd:"" help:"Dismiss failed deliveries that need no attention."`
	GiveUp       webhookGiveUpCmd   `cmd:"" help:"Turn a waiting delivery into a failed one, which frees its ordering key."`
	RotateSecret webhookRotateCmd   `cmd:"" help:"Replace the signing secret. Both secrets sign until the grace period ends."`
}

type webhookGetCmd struct {
	ID string `arg:"" name:"webhook" help:"Name or id of the webhook."`
}

// Run shows the webhook.
func (c *webhookGetCmd) Run(ctx context.Context, s *cli.Session) error {
	id, err := s.WebhookID(ctx, c.ID)
	if err != nil {
		return err
	}

	w, err := s.GetWebhook(ctx, id)
	if err != nil {
		return err
	}
	return s.PrintWebhook(w)
}

type webhookDeleteCmd struct {
	IDs []string `arg:"" name:"webhook" help:"Names or ids of the webhooks."`
	cli.Consent
}

// Run deletes the webhooks.
func (c *webhookDeleteCmd) Run(ctx context.Context, s *cli.Session) error {
	ids := make([]string, len(c.IDs))
	for i, given := range c.IDs { // all names are resolved first, so that a wrong one prevents every deletion
		var err error
		if ids[i], err = s.WebhookID(ctx, given); err != nil {
			return err
		}
	}

	var losses cli.Losses
	for i, id := range ids {
		name := c.IDs[i]
		w, err := s.GetWebhook(ctx, id)
		if err == nil {
			name = w.Name
		}
		losses.AddDeletion("webhook "+name, w, err)
	}
	if err := c.ConfirmLosses(ctx, s, losses); err != nil {
		return err
	}

	return s.PrintEach(ids, "deleted", func(id string) error { return s.DeleteWebhook(ctx, id) })
}
