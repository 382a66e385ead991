package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/sdk/client"
)

// WebhookOrDeletedID is like OptionalWebhookID, for commands that read the past. If no existing webhook has the name or
// id, it looks among the deleted ones, and says so.
func (s *Session) WebhookOrDeletedID(ctx context.Context, given string) (string, error) {
	if given == "" {
		return "", nil
	}

	id, notFound := s.existingWebhookID(ctx, given)
	mayBeDeleted := errors.Is(notFound, errNoWebhook) || webhookID.MatchString(given)
	if !mayBeDeleted {
		return id, notFound
	}

	deleted, err := s.findDeleted(ctx, given)
	if err != nil {
		return "", err
	}

	switch len(deleted) {
	case 0:
		return id, notFound
	case 1:
		fmt.Fprintln(s.Err, "note: the webhook is "+DescribeDeleted(deleted[0]))
		return deleted[0].ID, nil
	}

	var all []string
	for _, d := range deleted {
		all = append(all, d.ID+" for "+DescribeDeleted(d))
	}
	return "", fmt.Errorf("%d deleted webhooks have the name %q, so give an id: %s",
		len(deleted), given, strings.Join(all, ", "))
}

// findDeleted returns the deleted webhooks that have a name or id.
func (s *Session) findDeleted(ctx context.Context, given string) ([]*client.DeletedWebhook, error) {
	deleted, err := Collect(s.ListDeletedWebhooks(ctx, given))
	if e, ok := errors.AsType[*client.Error](err); err != nil && (!ok || e.Reason != relay.ReasonNoRoute) {
		return nil, err
	}

	isOther := func(d *client.DeletedWebhook) bool { return d.ID != given && d.Name != given }
	return slices.DeleteFunc(deleted, isOther), nil
}

// DescribeDeleted returns the name of a deleted webhook with its address and the time of the deletion.
func DescribeDeleted(d *client.DeletedWebhook) string {
	return StripControl(fmt.Sprintf("%s (%s, deleted %s)", d.Name, d.URL, LocalTime(d.DeletedAt)))
}
