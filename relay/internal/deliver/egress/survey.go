package egress

import (
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/omnisales/edgerelay/cluster/sleep"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/sender"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

const (
	// A problem is reported after confirmations surveys in a row have found it, confirmEvery apart. An overloaded
	// receiver can refuse one node and accept another by chance.
	confirmations = 3
	confirmEvery  = time.Second
	surveyEvery   = 15 * time.Second
	// forgetAfter ends a detour that no comparison has confirmed, and all detours of a fit node if no attempt takes
	// one. The next attempt tries this node again.
	forgetAfter = 5 * time.Minute

	surveyedTenants   = 7
	surveyedReceivers = 3   // of each tenant
	maxLookedAt       = 100 // webhooks of each tenant, to find different receivers
)

// Problem returns what is wrong with this node's reach of receivers, or nil.
func (r *Router) Problem() *relay.NodeProblem {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.problem
}

// watch surveys the receivers whenever there are detours, until the router closes.
func (r *Router) watch() {
	forget := time.NewTicker(forgetAfter)
	defer forget.Stop()

	for {
		select {
		case <-r.found:
			r.surveyWhileDetoured()
		case <-r.hangs.C:
			if w := r.watched.Swap(nil); w != nil && !r.alone() {
				r.compare(w, reuseFor)
			}
		case <-forget.C:
			r.forgetOld()
		case <-r.ctx.Done():
			return
		}
	}
}

func (r *Router) surveyWhileDetoured() {
	defer r.report(nil)

	missing, unfit := 0, 0 // surveys in a row with that result
	neededAt := time.Now()
	for wait := confirmEvery; r.hasDetours(); {
		if !sleep.For(r.ctx, wait) {
			return
		}

		// An unfit node makes no attempts, so only its surveys can tell when it is repaired.
		if r.used.Swap(false) || unfit > 0 {
			neededAt = time.Now()
		}
		if time.Since(neededAt) >= forgetAfter {
			r.endDetours()
			return
		}

		r.forgetOld()
		if r.opt.Peers.Paused() {
			continue
		}
		s := r.survey(unfit >= confirmations)
		if s.inconclusive() {
			wait = min(2*wait, surveyEvery)
			continue
		}

		missing = inARow(missing, s.code != "")
		unfit = inARow(unfit, s.blamesNode())
		if missing >= confirmations {
			r.report(s.problem(unfit >= confirmations))
		} else {
			r.report(nil)
		}

		wait = surveyEvery
		if unconfirmed(missing) || unconfirmed(unfit) {
			wait = confirmEvery
		}
	}
}

func inARow(before int, again bool) int {
	if again {
		return before + 1
	}
	return 0
}

func unconfirmed(inARow int) bool { return inARow > 0 && inARow < confirmations }

func (r *Router) report(problem *relay.NodeProblem) {
	r.mu.Lock()
	before := r.problem
	r.problem = problem
	if problem != nil && problem.Unfit {
		r.unfitAt = time.Now()
	}
	r.mu.Unlock()

	if suspect := r.suspect(); problem != nil && before == nil && suspect != nil {
		r.opt.Logger.Warn("only other nodes can connect to a receiver", "webhook", suspect.ID)
	}
}

func (r *Router) endDetours() {
	r.mu.Lock()
	defer r.mu.Unlock()

	for ordinal := range r.detours {
		delete(r.comparisons, ordinal)
	}
	clear(r.detours)
}

// forgetOld drops everything that is old, or whose webhook has changed.
func (r *Router) forgetOld() {
	for ordinal, w := range r.prepared.Range {
		if r.outdated(w.(*sender.Webhook).Webhook) {
			r.prepared.Delete(ordinal)
		}
	}

	r.mu.Lock()
	defer r.mu.Unlock()

	maps.DeleteFunc(r.excused, func(_ delivery, e excuses) bool { return time.Since(e.last) >= rememberExcuses })
	maps.DeleteFunc(r.missedAt, func(_ uint32, at time.Time) bool { return time.Since(at) >= rememberExcuses })
	maps.DeleteFunc(r.comparisons, func(_ uint32, c *comparison) bool {
		if c.isUnknown() {
			return c.olderThan(rememberExcuses)
		}
		return c.olderThan(reuseFor)
	})
	maps.DeleteFunc(r.detours, func(_ uint32, c *comparison) bool {
		return r.outdated(c.webhook) || c.olderThan(forgetAfter)
	})
}

// outdated reports whether a webhook has been deleted, changed or paused.
func (r *Router) outdated(w *relay.Webhook) bool {
	current := r.opt.Registry.Webhook(w.Ordinal)
	return current == nil || current.Version != w.Version || current.DeliveriesPaused()
}

// suspect returns the webhook whose detour has gone unconfirmed for the longest time, or nil if there is no detour.
func (r *Router) suspect() *relay.Webhook {
	r.mu.RLock()
	defer r.mu.RUnlock()

	if len(r.detours) == 0 {
		return nil
	}
	all := slices.Collect(maps.Values(r.detours))
	return slices.MinFunc(all, func(a, b *comparison) int { return a.ended.Compare(b.ended) }).webhook
}

// survey is the result of comparisons for a sample of all receivers.
type survey struct {
	tenants int // in the sample; they have active webhooks
	// balance is the number of missed receivers minus the number of reached ones, by tenant. A tenant whose receivers
	// no node reaches has no entry.
	balance  map[uint32]int
	code     string // of the error for a missed or disputed receiver; "": there was none
	unknown  bool   // a comparison had that verdict
	disputed bool   // likewise
}

// inconclusive reports whether the survey has missed no receiver only for lack of verdicts.
func (s *survey) inconclusive() bool { return s.code == "" && (s.unknown || len(s.balance) == 0) }

// blamesNode reports whether the node misses most receivers of most tenants. A tenant can make its own receivers refuse
// a node. So it takes two tenants, unless only one has active webhooks.
func (s *survey) blamesNode() bool {
	against := 0
	for _, balance := range s.balance {
		if balance > 0 {
			against++
		}
	}
	return against > len(s.balance)/2 && against >= min(2, s.tenants)
}

// survey compares the nodes for one webhook with a detour, and for random webhooks of random tenants. Disputed
// receivers keep a node unfit, but don't make it unfit, because a single lax node would then get its partitions.
func (r *Router) survey(isUnfit bool) *survey {
	s := &survey{balance: map[uint32]int{}}
	suspect := r.suspect()
	if suspect == nil {
		return s
	}

	sample := r.receiversOf(suspect.Tenant, suspect)
	s.tenants = 1
	for _, tenant := range shuffled(r.opt.Registry.Tenants()) {
		if tenant == suspect.Tenant || s.tenants == surveyedTenants {
			continue
		}
		if receivers := r.receiversOf(tenant); len(receivers) > 0 {
			sample = append(sample, receivers...)
			s.tenants++
		}
	}

	results := make([]*comparison, len(sample))
	var comparing sync.WaitGroup
	for i, stored := range sample {
		if w, err := r.opt.Preparer.Prepare(stored); err == nil {
			comparing.Go(func() { results[i] = r.compare(w, 0) })
		}
	}
	comparing.Wait()

	for _, c := range results {
		switch {
		case c == nil:
		case c.verdict == unknown:
			s.unknown = true
		case c.verdict == disputed && !isUnfit:
			s.disputed = true
			s.code = c.code
		case c.verdict == missed, c.verdict == disputed:
			s.balance[c.webhook.Tenant]++
			s.code = c.code
		case c.verdict == reached:
			s.balance[c.webhook.Tenant]--
		}
	}
	return s
}

// receiversOf adds random webhooks of a tenant to the chosen ones. They have different hosts and customers.
func (r *Router) receiversOf(tenant uint32, chosen ...*relay.Webhook) []*relay.Webhook {
	for looked, ordinal := range shuffled(r.opt.Registry.OfTenant(tenant).Ordinals) {
		if len(chosen) == surveyedReceivers || looked >= maxLookedAt && len(chosen) > 0 {
			break
		}

		w := r.opt.Registry.Webhook(ordinal)
		alike := func(other *relay.Webhook) bool {
			sameServer := destination.ServerOf(w.URL) == destination.ServerOf(other.URL)
			return sameServer || w.Customer != "" && w.Customer == other.Customer
		}
		if w != nil && !w.DeliveriesPaused() && !slices.ContainsFunc(chosen, alike) {
			chosen = append(chosen, w)
		}
	}
	return chosen
}

// problem describes missed receivers. It has only the code of the error, because the rest may name a tenant's host.
func (s *survey) problem(unfit bool) *relay.NodeProblem {
	p := &relay.NodeProblem{
		Kind:    relay.ProblemEgress,
		Message: fmt.Sprintf("the node can't connect to the receivers that other nodes reach (error %s)", s.code),
		Advice:  "check the node's egress proxy, firewall, DNS, CA bundle, --allow-destinations and mail settings",
		Unfit:   unfit,
	}
	if !unfit {
		effect := "other nodes send to them"
		if s.disputed {
			effect = "their deliveries wait until most members can"
		}

		p.Kind = relay.ProblemDetour
		p.Message = fmt.Sprintf("the node can't connect to some receivers (error %s), so %s", s.code, effect)
		p.Advice += ", and whether receivers allow its address; its log names one of the webhooks"
	}
	return p
}
