package metadata

import (
	"context"
	"fmt"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

// Changes changes metadata. Each change applies on every node when its method returns.
type Changes struct {
	group *Group
	// latestEvent returns the time of the latest event that this node knows, in unix ms.
	latestEvent func() (int64, error)
	checkDisk   func() error // returns an error if the disk is full
}

// NewChanges returns the changes of a metadata group. The functions are those of the partitions.
func NewChanges(g *Group, latestEvent func() (int64, error), checkDisk func() error) *Changes {
	return &Changes{g, latestEvent, checkDisk}
}

// lastStamp returns the current time or, if a clock was set back, the time of the latest known event. So a change made
// now is always dated after the events before it.
func (c *Changes) lastStamp() (int64, error) {
	latest, err := c.latestEvent()
	return max(latest, c.group.stamp()), err
}

// PutWebhook creates or changes a webhook.
func (c *Changes) PutWebhook(ctx context.Context, w *relay.Webhook) (*relay.Webhook, error) {
	return c.CreateWebhook(ctx, w, 0, nil)
}

// CreateWebhook is PutWebhook, but refuses a new webhook if its customer already has limit webhooks. A limit of 0 means
// none. since, which may be nil, is a job that starts with the webhook.
func (c *Changes) CreateWebhook(
	ctx context.Context, w *relay.Webhook, limit int, since *relay.ReplayJob,
) (*relay.Webhook, error) {
	command, err := c.webhookCommand(ctx, w)
	if err != nil {
		return nil, err
	}

	command.CustomerLimit = limit
	command.Since = since
	result, err := c.group.Propose(ctx, command)
	if err != nil {
		return nil, err
	}
	return c.group.inMemory(result.Webhook), nil
}

// webhookCommand returns the command that stores a webhook.
func (c *Changes) webhookCommand(ctx context.Context, w *relay.Webhook) (*metastate.PutWebhook, error) {
	// Raising the format can change the settings of stored webhooks. It must not overrule what a user chooses now.
	if err := c.group.ActivateFormat(ctx); err != nil {
		return nil, err
	}

	for _, p := range c.group.versionsOf(w) {
		c.group.Loader.load(p)
	}
	stamp, err := c.lastStamp()
	if err != nil {
		return nil, err
	}
	stored, err := metastate.FindWebhook(c.group.View(), w.Tenant, w.ID)
	if err != nil {
		return nil, fmt.Errorf("read a webhook: %w", err)
	}

	was := stored
	if was != nil {
		was = c.group.inMemory(was)
	}
	requests := w.NextRequestHistory(was, stamp, destination.MaskURL)

	if w, err = c.group.seal(w, stored); err != nil {
		return nil, err
	}
	w.Requests = requests
	w.RecordSubscription(was, stamp)
	return &metastate.PutWebhook{Stamp: stamp, Webhook: w}, nil
}

// PutEventType creates or changes a tenant's event type. It sets t.Version to the new version.
func (c *Changes) PutEventType(ctx context.Context, t *relay.EventType) error {
	result, err := c.group.Propose(ctx, &metastate.PutEventType{Stamp: c.group.stamp(), Type: t})
	if err == nil {
		t.Version = result.Type.Version
	}
	return err
}

// DeleteEventType deletes a tenant's event type.
func (c *Changes) DeleteEventType(ctx context.Context, tenant uint32, name string) error {
	_, err := c.group.Propose(ctx, &metastate.DeleteEventType{
		Stamp: c.group.stamp(), Tenant: tenant, Name: name, IfVersion: metastate.IfVersion(ctx),
	})
	return err
}

// CreateTenant creates a tenant.
func (c *Changes) CreateTenant(ctx context.Context, s relay.Tenant) (*relay.Tenant, error) {
	result, err := c.group.Propose(ctx, &metastate.PutTenant{Tenant: s})
	if err != nil {
		return nil, err
	}
	return result.Tenant, nil
}

// PutSettings changes a tenant's settings. Unless rules is nil, it changes the rules for customers in the same step.
func (c *Changes) PutSettings(
	ctx context.Context, tenant uint32, s relay.Settings, rules *relay.Webhook,
) (_ *relay.Settings, err error) {
	command := &metastate.PutSettings{Tenant: tenant, Settings: s}
	if rules != nil {
		command.Rules, err = c.webhookCommand(ctx, rules)
		if err != nil {
			return nil, err
		}
	}

	result, err := c.group.Propose(ctx, command)
	if err != nil {
		return nil, err
	}
	return result.Tenant.Settings, nil
}

// CreateKey creates an API key.
func (c *Changes) CreateKey(ctx context.Context, k relay.Key) error {
	_, err := c.group.Propose(ctx, &metastate.PutKey{Key: k})
	return err
}

// DeleteKey revokes an API key.
func (c *Changes) DeleteKey(ctx context.Context, id string) error {
	_, err := c.group.Propose(ctx, &metastate.DeleteKey{ID: id})
	return err
}

// RecordAudit stores the audit record of the context, for an action that changes no metadata itself.
func (c *Changes) RecordAudit(ctx context.Context) error {
	_, err := c.group.Propose(ctx, nil)
	return err
}

// AuditLog calls fn for the audit records with numbers below before, newest first, until fn returns false. If before is
// 0, it starts at the newest.
func (c *Changes) AuditLog(before uint32, fn func(*relay.Audit) bool) error {
	if before == 0 { // An audit record alone is acknowledged before all nodes have it.
		if err := c.group.CatchUp(c.group.ctx); err != nil {
			return err
		}
	}
	return metastate.Audits(c.group.View(), before, fn)
}

// ClaimIdempotencyKey claims an Idempotency-Key for a request. It returns nil if the key is new, otherwise the record
// of the earlier request. That has no status if the earlier request did not finish.
func (c *Changes) ClaimIdempotencyKey(ctx context.Context, a metastate.IdempotencyRecord) (*metastate.IdempotencyRecord, error) {
	// Claiming deletes expired records. If the clock is wrong, that could let a request run twice.
	now, ok := c.group.opt.Clock.Expiry()
	if !ok {
		now = c.group.opt.Clock.Now()
	}
	result, err := c.persist(ctx, &metastate.ClaimIdempotencyKey{IdempotencyRecord: a, Stamp: now.UnixMilli()}, false)
	if err != nil {
		return nil, err
	}
	return result.EarlierClaim, nil
}

// StoreResponse stores the response under a claimed key, or releases the key.
func (c *Changes) StoreResponse(ctx context.Context, a *metastate.IdempotencyRecord) error {
	_, err := c.persist(ctx, a, true)
	return err
}

// persistTimeout is how long persist tries.
const persistTimeout = 10 * time.Second

// persist commits a command that may be applied twice. Once the command may have been lost with its leader, it retries
// through the election, because the Idempotency-Key would otherwise stay claimed for minutes. lost is true if that
// applies from the first attempt.
func (c *Changes) persist(ctx context.Context, command Command, lost bool) (*metastate.Result, error) {
	ctx, cancel := context.WithTimeout(ctx, persistTimeout)
	defer cancel()
	for {
		result, err := c.group.Propose(ctx, command)
		if lost = lost || peer.CodeOf(err) == relay.CodeOutcomeUnknown; !lost || err != error(peer.ErrNoLeader) && peer.CodeOf(err) != relay.CodeOutcomeUnknown {
			return result, err
		}
		select {
		case <-time.After(peer.LeaderRetry):
		case <-ctx.Done():
			return nil, peer.ErrOutcomeUnknown()
		case <-c.group.ctx.Done():
			return nil, peer.ErrOutcomeUnknown()
		}
	}
}

// TouchKeys stores when API keys were last used.
func (c *Changes) TouchKeys(ctx context.Context) error {
	used := c.group.opt.KeyStore.PendingLastUsed()
	if len(used) == 0 {
		return nil
	}
	_, err := c.group.Propose(ctx, &metastate.TouchKeys{Used: used})
	return err
}
