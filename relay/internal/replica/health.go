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
	quotas        Quotas // of this node
	obstaclesHere func(relay.WebhookSet) map[uint32][]relay.Obstacle
	obstacles     *peer.Cache[map[uint32][]relay.Obstacle]
	receivers     *peer.Cache[map[uint32]relay.DeliveryHealth]
	pluginStats   *peer.Cache[statsByVersion]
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
		(*s)[pluginVersion{o.Tenant, o.Name, o.Version}] = &list[i]
	}
	return err
}

func newHealth(t *peer.Transport) *Health {
	return &Health{
		obstacles:   peer.NewCache[map[uint32][]relay.Obstacle](t, peer.MethodObstacles),
		receivers:   peer.NewCache[map[uint32]relay.DeliveryHealth](t, peer.MethodDeliveryHealth),
		pluginStats: peer.NewCache[statsByVersion](t, peer.MethodPluginStats),
	}
}

// serve starts to answer the same questions of other nodes.
func (h *Health) serve(t *peer.Transport, c Consumers) {
	own, plugins := c.Quotas, c.Plugins
	h.quotas = own
	if h.obstaclesHere = c.Obstacles; c.Obstacles == nil {
		h.obstaclesHere = func(relay.WebhookSet) map[uint32][]relay.Obstacle { return map[uint32][]relay.Obstacle{} }
	}
	t.Handle(peer.MethodObstacles, func(context.Context, string, []byte) ([]byte, error) {
		return peer.JSON(h.obstaclesHere(relay.AllWebhooks), nil)
	})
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

// Unhealthy returns the health of those webhooks whose receivers fail or have asked to wait. Like OfWebhook, it
// believes the node with the worst results.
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

// Obstacles returns what keeps the events of some webhooks from arriving, on any node.
func (h *Health) Obstacles(webhooks relay.WebhookSet) map[uint32][]relay.Obstacle {
	all := h.obstaclesHere(webhooks)
	for _, node := range h.obstacles.Get() {
		for webhook, found := range relay.Among(webhooks, *node) {
			all[webhook] = append(all[webhook], found...)
		}
	}
	return all
}

// AddPluginStats adds the counters of all other nodes that answer to this node's counters of a plugin version.
func (h *Health) AddPluginStats(s *relay.PluginStats) {
	for _, node := range h.pluginStats.Get() {
		if o := (*node)[pluginVersion{s.Tenant, s.Name, s.Version}]; o != nil {
			s.Add(o)
		}
	}
}
