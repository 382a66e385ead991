// Package registry holds the webhooks and plugins of all tenants in memory, as stored by the metadata group. It finds
// the webhooks that an event goes to, and the plugin chain for an event of a given revision. Webhooks are indexed by
// event pattern, so the cost of an event grows with the webhooks that match, not with all.
//
// Recently used webhooks are kept as structs. The rest is packed into bytes, because the garbage collector would scan a
// hundred thousand structs several times a second.
//
// Readers do not block each other. A change blocks them briefly. The package starts no goroutines.
package registry

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"sync"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/catalogue"
)

// Registry is safe for concurrent use. Returned values are immutable.
type Registry struct {
	// Types says which event types are hidden from customers. It is set before the first use. nil: none is.
	Types *catalogue.Types

	mu       sync.RWMutex
	all      map[uint32]entry
	webhooks packedMap[relay.Webhook]
	index    index
	tenants  map[uint32]*tenantData
	revision uint32                  // the newest; 1 before the first change
	chains   packedMap[chainHistory] // of webhooks that have, or had, plugins
	filters  map[uint32]*lazyFilter  // by webhook
	watchers map[int]func(uint32)
	nextID   int
}

// entry has the properties of a webhook that Match needs.
type entry struct {
	tenant     uint32
	revision   uint32 // followsNewest: the webhook has plugins, whose versions may change
	ofCustomer bool
}

const followsNewest = math.MaxUint32

// tenantData has the webhooks and plugins of one tenant.
type tenantData struct {
	ordinals []uint32           // of its webhooks, ascending
	off      []uint32           // of its own that somebody has switched off, ascending
	stopped  []uint32           // of those that the gateway has stopped, ascending
	plugins  map[string]*plugin // by name
	rules    uint32             // the ordinal of its rules for customers, or 0

	certificates map[uint32]lazyCertificates // by webhook
}

// Snapshot is the content of a registry.
type Snapshot struct {
	Webhooks []*relay.Webhook
	Plugins  []*relay.Plugin // ascending by tenant, name and version
	Chains   []*relay.Chain  // ascending by webhook and revision
	Revision uint32
}

// New returns an empty registry.
func New() *Registry {
	r := &Registry{watchers: map[int]func(uint32){}}
	r.clear()
	return r
}

func (r *Registry) clear() {
	r.all, r.index, r.tenants, r.filters, r.revision = map[uint32]entry{}, newIndex(), map[uint32]*tenantData{}, map[uint32]*lazyFilter{}, 1
	r.webhooks.clear()
	r.chains.clear()
}

// Put adds a webhook, or replaces the one with the same ordinal.
func (r *Registry) Put(w *relay.Webhook) {
	r.mu.Lock()
	r.remove(w.Ordinal)
	r.add(w)
	r.mu.Unlock()
	r.notify(w.Ordinal)
}

// Delete removes a webhook.
func (r *Registry) Delete(ordinal uint32) {
	r.mu.Lock()
	r.remove(ordinal)
	r.chains.drop(ordinal)
	r.mu.Unlock()
	r.notify(ordinal)
}

// Reset replaces the whole content.
func (r *Registry) Reset(c Snapshot) {
	r.mu.Lock()
	r.clear()
	r.revision = max(r.revision, c.Revision)
	for _, p := range c.Plugins {
		r.addPlugin(p)
	}
	for _, c := range c.Chains {
		r.addChain(c)
	}
	for _, w := range c.Webhooks {
		r.add(w)
	}
	r.mu.Unlock()
	r.notify(0)
}

// tenant returns a tenant's content, and creates it if necessary.
func (r *Registry) tenant(ordinal uint32) *tenantData {
	s := r.tenants[ordinal]
	if s == nil {
		s = &tenantData{plugins: map[string]*plugin{}}
		r.tenants[ordinal] = s
	}
	return s
}

// noContent stands for every tenant that has no webhooks or plugins. It must not be changed.
var noContent tenantData

// readTenant returns a tenant's content for reading.
func (r *Registry) readTenant(ordinal uint32) *tenantData {
	return cmp.Or(r.tenants[ordinal], &noContent)
}

func (r *Registry) add(w *relay.Webhook) {
	e := entry{tenant: w.Tenant, revision: max(w.Revision, w.MinRevision), ofCustomer: w.Customer != ""}
	if len(w.Plugins) > 0 {
		e.revision = followsNewest
	}
	r.all[w.Ordinal] = e
	r.revision = max(r.revision, w.Revision, w.MinRevision)
	if w.Filter != "" {
		r.filters[w.Ordinal] = &lazyFilter{source: w.Filter}
	}
	s := r.tenant(w.Tenant)
	s.updateUsers(w, insertSorted)
	if w.ID == relay.CustomerRulesID { // no list and no event finds it
		s.rules = w.Ordinal
		r.webhooks.put(w.Ordinal, w)
		return
	}

	s.addCertificates(w)
	s.ordinals = insertSorted(s.ordinals, w.Ordinal)
	if w.HeldBy() == relay.WaitSwitchedOff && w.Customer == "" {
		s.off = insertSorted(s.off, w.Ordinal)
	}
	if w.Stopped() {
		s.stopped = insertSorted(s.stopped, w.Ordinal)
	}
	for key := range indexKeys(w) {
		r.index.add(key, w.Ordinal)
	}
	r.webhooks.put(w.Ordinal, w) // last, because Webhook reads the cache without the lock
}

func (r *Registry) remove(ordinal uint32) {
	w := r.webhooks.peek(ordinal)
	if w == nil {
		return
	}
	delete(r.all, ordinal)
	delete(r.filters, ordinal)
	s := r.tenants[w.Tenant]
	if s.rules == ordinal {
		s.rules = 0
	}
	s.ordinals = removeSorted(s.ordinals, ordinal)
	s.off = removeSorted(s.off, ordinal)
	s.stopped = removeSorted(s.stopped, ordinal)
	s.updateUsers(w, removeSorted)
	delete(s.certificates, ordinal)
	for key := range indexKeys(w) {
		r.index.drop(key, ordinal)
	}
	r.webhooks.drop(ordinal)
}

// Watch calls fn after each change, with the webhook's ordinal, or with 0 if everything changed. fn must return
// quickly. It may read the registry. stop ends the calls.
func (r *Registry) Watch(fn func(ordinal uint32)) (stop func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	id := r.nextID
	r.nextID++
	r.watchers[id] = fn
	return func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		delete(r.watchers, id)
	}
}

func (r *Registry) notify(ordinal uint32) {
	r.mu.RLock()
	fns := slices.Collect(maps.Values(r.watchers))
	r.mu.RUnlock()
	for _, fn := range fns {
		fn(ordinal)
	}
}

// IsEmpty reports whether no tenant has a webhook.
func (r *Registry) IsEmpty() bool {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return len(r.all) == 0
}

// Webhook returns a webhook by its ordinal, or nil if there is none. It is called for every attempt, so it tries the
// cache without the lock first.
func (r *Registry) Webhook(ordinal uint32) *relay.Webhook {
	if w := r.webhooks.cached(ordinal); w != nil {
		return w
	}
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.webhooks.get(ordinal)
}

// TenantOf returns the tenant of a webhook. ok is false if there is no such webhook.
func (r *Registry) TenantOf(ordinal uint32) (tenant uint32, ok bool) {
	r.mu.RLock()
	defer r.mu.RUnlock()
	e, ok := r.all[ordinal]
	return e.tenant, ok
}

// Find returns a tenant's webhook by its id, or nil if there is none.
func (r *Registry) Find(tenant uint32, id string) *relay.Webhook {
	r.mu.RLock()
	defer r.mu.RUnlock()
	var buffer [1]uint32
	for _, ordinal := range r.index.find(appendKey(nil, tenant, byID, id), &buffer) {
		return r.webhooks.get(ordinal)
	}
	return nil
}

// List returns at most limit of a tenant's webhooks, newest first. It begins below the ordinal before, or at the newest
// webhook if before is 0.
func (r *Registry) List(tenant, before uint32, limit int) []*relay.Webhook {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.page(r.readTenant(tenant).ordinals, before, limit)
}

// OfCustomer is List for the webhooks of one customer, or for the tenant's own if customer is "".
func (r *Registry) OfCustomer(tenant uint32, customer string, before uint32, limit int) []*relay.Webhook {
	r.mu.RLock()
	defer r.mu.RUnlock()
	var buffer [1]uint32
	return r.page(r.index.find(appendKey(nil, tenant, byOwner, customer), &buffer), before, limit)
}

// page returns the last webhooks of an ascending list below the ordinal before, in descending order.
func (r *Registry) page(ordinals []uint32, before uint32, limit int) []*relay.Webhook {
	end := len(ordinals)
	if before > 0 {
		end, _ = slices.BinarySearch(ordinals, before)
	}
	page := ordinals[max(0, end-limit):end]
	out := make([]*relay.Webhook, 0, len(page))
	for _, ordinal := range slices.Backward(page) {
		out = append(out, r.webhooks.peek(ordinal))
	}
	return out
}

// OfTenant returns the set of a tenant's webhooks.
func (r *Registry) OfTenant(tenant uint32) relay.WebhookSet {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return relay.WebhookSet{Ordinals: slices.Clone(r.readTenant(tenant).ordinals)}
}

// Tenants returns the tenants that have webhooks, in ascending order.
func (r *Registry) Tenants() (tenants []uint32) {
	r.mu.RLock()
	defer r.mu.RUnlock()

	for tenant, data := range r.tenants {
		if len(data.ordinals) > 0 {
			tenants = append(tenants, tenant)
		}
	}
	slices.Sort(tenants)
	return tenants
}

// CountOfTenant returns the number of a tenant's webhooks.
func (r *Registry) CountOfTenant(tenant uint32) int {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return len(r.readTenant(tenant).ordinals)
}

// Stopped returns the tenant's webhooks that the gateway has stopped, ascending.
func (r *Registry) Stopped(tenant uint32) []uint32 {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return slices.Clone(r.readTenant(tenant).stopped)
}

// SwitchedOff returns the tenant's own webhooks that somebody has switched off, ascending.
func (r *Registry) SwitchedOff(tenant uint32) []uint32 {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return slices.Clone(r.readTenant(tenant).off)
}

// CountByEventType counts the tenant's webhooks that name an event type. Patterns that match the type do not count.
func (r *Registry) CountByEventType(tenant uint32, eventType string) (n int) {
	const atOnce = 200 // the lock is released after this many webhooks
	for before := uint32(0); ; {
		page := r.List(tenant, before, atOnce)
		for _, w := range page {
			before = w.Ordinal
			if slices.Contains(w.Events, eventType) || w.ResponseEvent == eventType {
				n++
			}
		}
		if len(page) < atOnce {
			return n
		}
	}
}
