// Package quota answers one question: may a webhook start an attempt now? The limits of a webhook apply to all nodes of
// the cluster together. One node owns them, and lends parts of them to the others as quota. DESIGN.md explains the
// protocol.
//
// Manager.mu guards everything in this package. Its callers may hold locks of their own. So while it is held, this
// package calls only Options.Webhook, Options.Now and Peers, which must return at once. It reports on Manager.Woken
// that a webhook that had to wait may start.
package quota

import (
	"log/slog"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/turn"
	"github.com/omnisales/edgerelay/relay/internal/queue"
)

// Options configure a Manager.
type Options struct {
	// Peers are the other nodes of the cluster. If it is nil, this node owns the quota of every webhook.
	Peers Peers
	// Webhook returns a webhook, or nil if it is not known or was deleted.
	Webhook func(ordinal uint32) *relay.Webhook
	// Demand returns what waits on this node for each of these webhooks. It may take locks that callers of the Manager
	// hold. It is only needed with Peers.
	Demand func(webhooks []uint32) []Demand
	Logger *slog.Logger
	Now    func() time.Time
}

// Demand is what waits on this node for a webhook.
type Demand struct {
	Ready   int           // deliveries that could start now
	Ordered int           // deliveries that wait for others of their ordering key
	Rank    turn.Rank     // of the first ready delivery
	Took    time.Duration // of a recent attempt; 0: not known
}

// Peers are the other nodes. All methods except SendQuotaRequest are called with Manager.mu held and must return at
// once. replica.QuotaPeers implements it.
type Peers interface {
	// OwnerPartitions returns the partitions whose leaders own quota: n partitions from first on. n is 0 while they are
	// not known. Once it returns another partition set, LeaderTerm reports none of the previous partitions as led.
	OwnerPartitions() (first, n int)
	// LeaderTerm returns the current raft term of a partition, and whether this node leads it and no other node can.
	LeaderTerm(partition int) (term uint64, leads bool)
	// Leader returns the leader of a partition as far as this node knows, or "" if it knows none.
	Leader(partition int) string
	// OtherNodes returns all members of the cluster except this node.
	OtherNodes() []string
	// MayFail returns how many nodes may die at once without stopping a partition, at least 1.
	MayFail() int
	// ZoneSizes returns the number of members in each zone. Members without a zone count as one zone.
	ZoneSizes() []int
	// Self returns this node's name.
	Self() string
	// SendQuotaRequest sends a request to another node's Manager.HandleRequest and returns the response.
	SendQuotaRequest(node string, request []byte) ([]byte, error)
}

// Manager has the limits of all webhooks. It also tracks who owns the quota of each webhook: the leader of the
// partition that the webhook hashes to, for one leader term.
type Manager struct {
	opt         Options
	incarnation uint64 // random number of this process
	quit        chan struct{}
	goroutines  sync.WaitGroup

	mu        sync.Mutex
	webhooks  map[uint32]*Limits
	shards    []*ownerShard // one for each partition of the active partition set; nil: not known yet
	owners    map[string]*ownerConn
	borrowers map[string]*borrower
	woken     []uint32 // webhooks that may start something
	wake      chan struct{}

	// refreshLayout sets these fields once the shards are known.
	mayFail        int       // nodes that may fail at once
	sharesShrankAt time.Time // when mayFail last rose
}

// New starts a Manager. Close stops it.
func New(opt Options) *Manager {
	m := newManager(opt)
	if opt.Peers != nil {
		m.goroutines.Go(m.run)
	}
	return m
}

func newManager(opt Options) *Manager {
	return &Manager{
		opt:         opt,
		incarnation: rand.Uint64(),
		quit:        make(chan struct{}),
		webhooks:    map[uint32]*Limits{},
		owners:      map[string]*ownerConn{},
		borrowers:   map[string]*borrower{},
		wake:        make(chan struct{}, 1),
	}
}

// Close stops the goroutines.
func (m *Manager) Close() {
	close(m.quit)
	m.goroutines.Wait()
}

// Clustered reports whether other nodes exist.
func (m *Manager) Clustered() bool { return m.opt.Peers != nil && len(m.opt.Peers.OtherNodes()) > 0 }

// Woken receives a value when TakeWoken has webhooks.
func (m *Manager) Woken() <-chan struct{} { return m.wake }

// TakeWoken returns the webhooks that had to wait and may start now.
func (m *Manager) TakeWoken() []uint32 {
	m.mu.Lock()
	defer m.mu.Unlock()
	woken := m.woken
	m.woken = nil
	return woken
}

func (m *Manager) wakeWebhook(limits *Limits) {
	if !limits.held {
		return
	}
	m.woken = append(m.woken, limits.webhook)
	queue.Wake(m.wake)
}

// Limits returns the limits of a webhook. They are kept until Release.
func (m *Manager) Limits(webhook uint32) *Limits {
	m.mu.Lock()
	defer m.mu.Unlock()
	limits := m.find(webhook)
	if limits == nil {
		limits = m.add(webhook, &relay.Webhook{Active: true, MaxInFlight: relay.DefaultMaxInFlight})
	}
	limits.held = true
	return limits
}

// find returns the limits of a webhook, or nil if the webhook is not known.
func (m *Manager) find(webhook uint32) *Limits {
	if limits := m.webhooks[webhook]; limits != nil {
		return limits
	}
	if config := m.opt.Webhook(webhook); config != nil {
		return m.add(webhook, config)
	}
	return nil
}

func (m *Manager) add(webhook uint32, config *relay.Webhook) *Limits {
	limits := &Limits{m: m, webhook: webhook, config: config}
	limits.configureRate(m.opt.Now())
	m.webhooks[webhook] = limits
	return limits
}

// WebhookChanged applies the current version of a webhook, or of all webhooks for 0.
func (m *Manager) WebhookChanged(ordinal uint32) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if ordinal != 0 {
		m.refresh(m.webhooks[ordinal])
		return
	}
	for _, limits := range m.webhooks {
		m.refresh(limits)
	}
}

func (m *Manager) refresh(limits *Limits) {
	if limits == nil {
		return
	}
	if config := m.opt.Webhook(limits.webhook); config != nil {
		limits.configure(config)
	}
	m.dropIfUnused(limits)
}

// dropIfUnused forgets a webhook's limits if nobody uses them and they are not worth keeping.
func (m *Manager) dropIfUnused(limits *Limits) {
	now := m.opt.Now()
	if limits.held || limits.inFlight > 0 || !limits.idle(now) && m.opt.Webhook(limits.webhook) != nil {
		return
	}
	delete(m.webhooks, limits.webhook)
	m.leaveShard(limits)
}

// Health returns the health of a webhook's receiver if this node owns the webhook's quota.
func (m *Manager) Health(webhook uint32) (h relay.DeliveryHealth) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if limits := m.webhooks[webhook]; limits != nil && limits.borrowed == nil {
		h = limits.receiver.Describe(limits.nextStart(), m.opt.Now())
	}
	return h
}

// Unhealthy returns those of the webhooks whose receiver fails or has asked to wait, and whose quota this node owns.
func (m *Manager) Unhealthy(webhooks relay.WebhookSet) map[uint32]relay.DeliveryHealth {
	m.mu.Lock()
	defer m.mu.Unlock()
	all, now := map[uint32]relay.DeliveryHealth{}, m.opt.Now()
	for webhook, limits := range relay.Among(webhooks, m.webhooks) {
		if limits.borrowed != nil {
			continue
		}
		if h := limits.receiver.Describe(limits.nextStart(), now); h.Status != "" || h.Asked {
			all[webhook] = h
		}
	}
	return all
}

// Breakers counts the circuit breakers of webhooks whose quota this node owns.
type Breakers struct{ Closed, Open, HalfOpen int }

// Breakers returns the current numbers.
func (m *Manager) Breakers() (n Breakers) {
	m.mu.Lock()
	defer m.mu.Unlock()
	now := m.opt.Now()
	for _, limits := range m.webhooks {
		switch {
		case limits.borrowed != nil:
		case !limits.receiver.Breaker.Open():
			n.Closed++
		case now.Before(limits.receiver.Breaker.Probe):
			n.Open++
		default:
			n.HalfOpen++
		}
	}
	return n
}
