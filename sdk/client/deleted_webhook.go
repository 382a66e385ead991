package client

import (
	"context"
	"iter"
	"time"
)

// DeletedWebhook is what remains of a deleted webhook until its events expire. ListAttempts still reads its log.
type DeletedWebhook struct {
	Answer    `json:"-"`
	ID        string    `json:"id"`
	Name      string    `json:"name"`
	URL       string    `json:"url"` // its query and any token in its path are masked
	Customer  string    `json:"customer"`
	DeletedAt time.Time `json:"deleted_at"`
}

// ListDeletedWebhooks lists deleted webhooks, the last created first. Unless text is "", it selects those that have it
// in their name, URL or customer, or whose id it is.
func (c *Client) ListDeletedWebhooks(ctx context.Context, text string) iter.Seq2[*DeletedWebhook, error] {
	return list[DeletedWebhook](ctx, c, "/api/deleted-webhooks", filters("text", text), 0)
}
