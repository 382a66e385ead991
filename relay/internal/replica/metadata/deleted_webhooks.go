package metadata

import (
	"context"
	"fmt"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

// DeleteWebhook deletes a tenant's webhook, and keeps its remains.
func (c *Changes) DeleteWebhook(ctx context.Context, tenant uint32, id string) error {
	stamp, err := c.lastStamp()
	if err != nil {
		return err
	}
	stored, err := metastate.FindWebhook(c.group.View(), tenant, id)
	if err != nil {
		return fmt.Errorf("read a webhook: %w", err)
	}

	command := &metastate.DeleteWebhook{Stamp: stamp, Tenant: tenant, ID: id, IfVersion: metastate.IfVersion(ctx)}
	if stored != nil && id != relay.CustomerRulesID {
		command.Remains = stored.Remains(stamp, destination.MaskURL)
	}
	_, err = c.group.Propose(ctx, command)
	return err
}

// DeletedWebhookID returns the id of a deleted webhook, or "" if there was none with this ordinal.
func (c *Changes) DeletedWebhookID(ordinal uint32) (string, error) {
	return metastate.DeletedWebhookID(c.group.View(), ordinal)
}

// FindRemains returns what remains of a tenant's deleted webhook, or nil.
func (c *Changes) FindRemains(tenant uint32, id string) (*relay.DeletedWebhook, error) {
	return metastate.FindRemains(c.group.View(), tenant, id)
}

// RemainingIDs returns the ids that FindRemains finds, by ordinal. Unless customer is "", it returns only those of this
// customer.
func (c *Changes) RemainingIDs(tenant uint32, customer string) (map[uint32]string, error) {
	return metastate.RemainingIDs(c.group.View(), tenant, customer)
}
