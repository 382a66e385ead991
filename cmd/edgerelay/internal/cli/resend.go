package cli

import (
	"context"
	"fmt"
	"time"

	"github.com/omnisales/edgerelay/sdk/client"
)

const (
	// maxOffers keeps the output short after a change to a plugin that many webhooks use.
	maxOffers = 5
	// offerCountTime limits the wait for a count, which may have to read all stored events.
	offerCountTime = 2 * time.Second
)

// OfferResend prints the command that sends a webhook the events that have not arrived, unless there are none. It
// leaves out events from before since, and from before the webhook was created.
func (s *Session) OfferResend(ctx context.Context, w *client.Webhook, since time.Time) {
	if since.Before(w.CreatedAt) {
		since = w.CreatedAt
	}
	since = since.Truncate(time.Second)

	ctx, cancel := context.WithTimeout(ctx, offerCountTime)
	defer cancel()

	events := "Earlier events may have"
	r, err := s.Resend(ctx, w.ID, client.ResendRequest{Missing: true, Waiting: true, Since: since, DryRun: true})
	switch {
	case err != nil || r.AtLeast:
	case r.Count == 0:
		return
	default:
		events = fmt.Sprint(r.Count, " earlier ", Plural(r.Count, "event has", "events have"))
	}

	// The name is left out, because apply masks names that come from variables.
	fmt.Fprintf(s.Err, "%s not arrived.%s To resend with the current settings, run\n  %s\n",
		events, Unless(len(w.Plugins) == 0, " Plugins may skip events again."),
		s.resendCommand(w.ID, since.UTC().Format(time.RFC3339)))
}

// OfferResends is OfferResend for the webhooks whose filter or plugins have changed.
func (s *Session) OfferResends(ctx context.Context, webhookIDs []string, since time.Time) {
	for _, id := range webhookIDs[:min(len(webhookIDs), maxOffers)] {
		if w, err := s.GetWebhook(ctx, id); err == nil { // the change itself has succeeded
			s.OfferResend(ctx, w, since)
		}
	}

	if len(webhookIDs) > maxOffers {
		fmt.Fprintf(s.Err, "The change affects %d webhooks. To resend what has not arrived at one of them, run\n  %s\n",
			len(webhookIDs), s.resendCommand("WEBHOOK", "1d"))
	}
}

func (s *Session) resendCommand(webhook, since string) string {
	return s.Command("webhooks", "resend", webhook, "--missing", "--since", since)
}
