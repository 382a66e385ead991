package replica

import (
	"context"
	"encoding/json"
	"maps"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
)

// Health combines what all nodes know about receivers and plugins. Only nodes that deliver to a webhook know the health
// of its receiver.
type Health struct {
	quotas      Quotas // of this node
	blocked     waits[relay.BlockedKey]
	limited     waits[relay.Limited]
	receivers   *peer.Cache[map[uint32]relay.DeliveryHealth]
	pluginStats *peer.Cache[statsByVersion]
}

// statsByVersion has the counters of a node's plugin versions. Nodes send them as a list.
type statsByVersion map[pluginVersion]*relay.PluginStats

type pluginVersion struct {
	tenant  uint32
	name    string
	version int
}

// UnmarshalJSON implements json.Unmarshaler.
func (s *statsByVersion) UnmarshalJSON(data []byte) error {
	var list []relay.PluginStats
	err := json.Unmarshal(data, &list)
	*s = statsByVersion{}
	for i, o := range list {
		(*s)[pluginVersion{o.Store, o.Name, o.Version}] = &list[i]
	}
	return err
}

func newHealth(t *peer.Transport) *Health {
	return &Health{
		receivers:   peer.NewCache[map[uint32]relay.DeliveryHealth](t, peer.MethodDeliveryHealth),
		pluginStats: peer.NewCache[statsByVersion](t, peer.MethodPluginStats),
	}
}

// serve starts to answer the same questions of other nodes.
func (h *Health) serve(t *peer.Transport, c Consumers) {
	own, plugins := c.Quotas, c.Plugins
	h.quotas = own
	h.blocked.serve(t, peer.MethodBlockedKeys, c.BlockedKeys)
	h.limited.serve(t, peer.MethodLimited, c.Limited)
	t.Handle(peer.MethodDeliveryHealth, func(context.Context, string, []byte) ([]byte, error) {
		return peer.JSON(own.Unhealthy(relay.AllWebhooks), nil)
	})
	t.Handle(peer.MethodPluginStats, func(context.Context, string, []byte) ([]byte, error) {
		if plugins == nil {
			return peer.JSON([]relay.PluginStats{}, nil)
		}
		return peer.JSON(plugins.Stats(), nil)
	})
}

// OfWebhook returns the health of a webhook's receiver as seen by the node with the worst results.
func (h *Health) OfWebhook(webhook uint32) relay.DeliveryHealth {
	own := h.quotas.Health(webhook)
	if own.NextAt != 0 {
		return own
	}
	var worst *relay.DeliveryHealth
	for _, node := range h.receivers.Get() {
		if t, ok := (*node)[webhook]; ok && (worst == nil || worst.NextAt < t.NextAt) {
			worst = &t
		}
	}
	if worst != nil && (own.Status == "" || worst.NextAt != 0) {
		return *worst
	}
	return own
}

// Unhealthy returns the health of those webhooks whose receivers fail. Like OfWebhook, it believes the node with the
// worst results.
func (h *Health) Unhealthy(webhooks relay.WebhookSet) map[uint32]relay.DeliveryHealth {
	own := h.quotas.Unhealthy(webhooks)
	all := make(map[uint32]relay.DeliveryHealth, len(own))
	maps.Copy(all, own)
	for _, node := range h.receivers.Get() {
		for webhook, t := range relay.Among(webhooks, *node) {
			if worst, known := all[webhook]; !known || own[webhook].NextAt == 0 && worst.NextAt < t.NextAt {
				all[webhook] = t
			}
		}
	}
	return all
}

// BlockedKeys returns for each webhook the ordering key that has been blocked longest, if there is one.
func (h *Health) BlockedKeys(webhooks relay.WebhookSet) map[uint32]relay.BlockedKey {
	return h.blocked.oldest(webhooks, func(key relay.BlockedKey) int64 { return key.Since })
}

// Limited returns for each webhook the limit that its deliveries have been waiting for longest, if there is one.
func (h *Health) Limited(webhooks relay.WebhookSet) map[uint32]relay.Limited {
	return h.limited.oldest(webhooks, func(l relay.Limited) int64 { return l.Since })
}

// waits has something that deliveries wait for, by webhook. Each node knows it for the partitions that it leads.
type waits[T any] struct {
	here   func(relay.WebhookSet) map[uint32]T
	others *peer.Cache[map[uint32]T]
}

// serve starts to tell other nodes what here returns. If here is nil, nothing waits.
func (w *waits[T]) serve(t *peer.Transport, method uint8, here func(relay.WebhookSet) map[uint32]T) {
	if w.here, w.others = here, peer.NewCache[map[uint32]T](t, method); here == nil {
		w.here = func(relay.WebhookSet) map[uint32]T { return map[uint32]T{} }
	}
	t.Handle(method, func(context.Context, string, []byte) ([]byte, error) {
		return peer.JSON(w.here(relay.AllWebhooks), nil)
	})
}

// oldest returns for each webhook the wait that began first on any node.
func (w *waits[T]) oldest(webhooks relay.WebhookSet, since func(T) int64) map[uint32]T {
	all := w.here(webhooks)
	for _, node := range w.others.Get() {
		for webhook, wait := range relay.Among(webhooks, *node) {
			if oldest, known := all[webhook]; !known || since(wait) < since(oldest) {
				all[webhook] = wait
			}
		}
	}
	return all
}

// AddPluginStats adds the counters of all other nodes that answer to this node's counters of a plugin version.
func (h *Health) AddPluginStats(s *relay.PluginStats) {
	for _, node := range h.pluginStats.Get() {
		if o := (*node)[pluginVersion{s.Store, s.Name, s.Version}]; o != nil {
			s.Add(o)
		}
	}
}
