package metastate

import (
	"encoding/binary"
	"slices"

	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// putCustomerRules stores a tenant's rules for customers. Like the change of a webhook's own plugins, a change of theirs
// ends the quarantines that they have caused.
func putCustomerRules(w state.Batch, index uint64, c *PutWebhook) (*Result, error) {
	if c.Webhook == nil || c.Webhook.ID != relay.CustomerRulesID {
		return nil, codec.ErrMalformed
	}
	was, err := FindWebhook(w, c.Webhook.Tenant, relay.CustomerRulesID)
	if err != nil {
		return nil, err
	}

	result, err := putWebhook(w, index, c)
	if err != nil || was == nil || result.Chain == nil {
		return result, err
	}

	for _, use := range was.Plugins {
		name, _, _ := relay.SplitRef(use.Name)
		released, err := releaseCustomers(w, index, was.Tenant, name)
		if err != nil {
			return nil, err
		}
		result.Refreshed = append(result.Refreshed, released...)
	}
	return result, nil
}

// releaseCustomers ends the quarantines of a plugin in the webhooks of a tenant's customers.
func releaseCustomers(w state.Batch, index uint64, tenant uint32, name string) (released []*relay.Webhook, err error) {
	var ordinals []uint32
	prefix := append(keyName(tableUse, tenant, name), useQuarantined)
	for k := range state.Scan(w, prefix, prefixEnd(prefix), false, &err) {
		ordinals = append(ordinals, binary.BigEndian.Uint32(k[len(k)-4:]))
	}
	if err != nil {
		return nil, err
	}

	for _, ordinal := range ordinals {
		webhook, err := getJSON[relay.Webhook](w, keyWebhook(tenant, ordinal))
		if err != nil {
			return nil, err
		}
		if webhook.Customer == "" {
			continue
		}

		if err := endQuarantine(w, index, webhook, func(q relay.Quarantine) bool { return q.Name == name }); err != nil {
			return nil, err
		}
		released = append(released, webhook)
	}
	return released, nil
}

// allPluginsOf returns a webhook's plugins, after those of the rules for customers if they apply.
func allPluginsOf(r state.Reader, webhook *relay.Webhook) ([]relay.ChainEntry, error) {
	if webhook.Customer == "" {
		return webhook.Plugins, nil
	}

	rules, err := FindWebhook(r, webhook.Tenant, relay.CustomerRulesID)
	if rules == nil {
		return webhook.Plugins, err
	}
	return slices.Concat(rules.Plugins, webhook.Plugins), nil
}
