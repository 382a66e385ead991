package metastate

import (
	"encoding/binary"
	"fmt"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// keyCustomerWebhooks returns the key of the number of a customer's webhooks. A customer without webhooks has no row.
func keyCustomerWebhooks(w *relay.Webhook) []byte {
	return append(binary.BigEndian.AppendUint32([]byte{tableMeta, 'c'}, w.Tenant), w.Customer...)
}

// addCustomerWebhook counts a new webhook for its customer, if it has one. It returns an error for the user if the
// customer already has limit webhooks. A limit of 0 means none.
func addCustomerWebhook(w state.Batch, webhook *relay.Webhook, limit int) error {
	if webhook.Customer == "" {
		return nil
	}
	n, err := lastNumber(w, keyCustomerWebhooks(webhook))
	if err != nil {
		return err
	}
	if limit > 0 && int(n) >= limit {
		message := fmt.Sprintf("you have reached the limit of webhooks, %d; delete one first", limit)
		return relay.Conflict(message)
	}
	return setNumber(w, keyCustomerWebhooks(webhook), n+1)
}

// removeCustomerWebhook reverses addCustomerWebhook.
func removeCustomerWebhook(w state.Batch, webhook *relay.Webhook) error {
	if webhook.Customer == "" {
		return nil
	}
	n, err := lastNumber(w, keyCustomerWebhooks(webhook))
	switch {
	case err != nil:
		return err
	case n <= 1:
		return w.Delete(keyCustomerWebhooks(webhook))
	}
	return setNumber(w, keyCustomerWebhooks(webhook), n-1)
}
