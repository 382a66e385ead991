package metadata

import (
	"context"
	"sync"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
)

// deletesAtOnce is how many webhooks of a tenant are deleted at the same time, so that they share log entries.
const deletesAtOnce = 100

// DeleteTenant deletes a tenant with its keys, inbound endpoints, webhooks, plugins and event types. If it fails, it
// can be repeated. The tenant's events expire like all others, and can only be erased until then. Ordinals are never
// reused.
func (c *Changes) DeleteTenant(ctx context.Context, tenant uint32) error {
	plain := relay.WithAudit(ctx, nil) // the audit log gets one record
	if err := c.deleteKeysOf(plain, tenant); err != nil {
		return err
	}
	for _, e := range c.group.Inbound.Of(tenant) {
		if err := c.DeleteInbound(plain, e.Inbound); err != nil && peer.CodeOf(err) != relay.CodeNotFound {
			return err
		}
	}
	registry := c.group.opt.Registry
	for all := registry.List(tenant, 0, deletesAtOnce); len(all) > 0; all = registry.List(tenant, 0, deletesAtOnce) {
		if err := c.deleteWebhooks(plain, all); err != nil {
			return err
		}
	}
	if rules := registry.CustomerRules(tenant); rules != nil {
		if err := c.deleteWebhooks(plain, []*relay.Webhook{rules}); err != nil {
			return err
		}
	}
	for {
		plugins := registry.Plugins(tenant, "", 1)
		if len(plugins) == 0 {
			break
		}
		if err := c.DeletePlugin(plain, tenant, plugins[0].Name, 0); err != nil {
			return err
		}
	}
	var types []string
	err := metastate.EventTypesOf(c.group.View(), tenant, func(t *relay.EventType) { types = append(types, t.Name) })
	for _, name := range types {
		if err == nil {
			err = c.DeleteEventType(plain, tenant, name)
		}
	}
	if err != nil {
		return err
	}
	_, err = c.group.Propose(ctx, &metastate.DeleteTenant{Stamp: c.group.stamp(), Tenant: tenant})
	return err
}

func (c *Changes) deleteKeysOf(ctx context.Context, tenant uint32) error {
	for _, k := range c.group.opt.KeyStore.KeysOf(tenant) {
		// Any new portal link may delete an expired one in the meantime.
		if err := c.DeleteKey(ctx, k.ID); err != nil && peer.CodeOf(err) != relay.CodeNotFound {
			return err
		}
	}
	return nil
}

func (c *Changes) deleteWebhooks(ctx context.Context, all []*relay.Webhook) error {
	var wg sync.WaitGroup
	errs := make([]error, len(all))
	for i, w := range all {
		wg.Go(func() { errs[i] = c.DeleteWebhook(ctx, w.Tenant, w.ID) })
	}
	wg.Wait()
	for _, err := range errs {
		if err != nil && peer.CodeOf(err) != relay.CodeNotFound { // someone else may delete them too
			return err
		}
	}
	return nil
}
