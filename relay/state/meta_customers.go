package state

import (
	"encoding/binary"
	"fmt"

	"github.com/omnisales/edgerelay/relay"
)

// keyCustomerWebhooks returns the key of the number of a customer's webhooks. A customer without webhooks has no row.
func keyCustomerWebhooks(h *relay.Webhook) []byte {
	return append(binary.BigEndian.AppendUint32([]byte{tableMeta, 'c'}, h.Store), h.Customer...)
}

// addCustomerWebhook counts a new webhook for its customer, if it has one. It returns an error for the user if the
// customer already has limit webhooks. A limit of 0 means none.
func addCustomerWebhook(w Batch, h *relay.Webhook, limit int) error {
	if h.Customer == "" {
		return nil
	}
	n, err := lastNumber(w, keyCustomerWebhooks(h))
	if err != nil {
		return err
	}
	if limit > 0 && int(n) >= limit {
		message := fmt.Sprintf("you have reached the limit of webhooks, %d; delete one first", limit)
		return &relay.Error{Code: relay.CodeConflict, Message: message}
	}
	return setNumber(w, keyCustomerWebhooks(h), n+1)
}

// removeCustomerWebhook reverses addCustomerWebhook.
func removeCustomerWebhook(w Batch, h *relay.Webhook) error {
	if h.Customer == "" {
		return nil
	}
	n, err := lastNumber(w, keyCustomerWebhooks(h))
	switch {
	case err != nil:
		return err
	case n <= 1:
		return w.Delete(keyCustomerWebhooks(h))
	}
	return setNumber(w, keyCustomerWebhooks(h), n-1)
}
