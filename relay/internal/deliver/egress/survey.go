package egress

import (
	"fmt"
	"maps"
	"net/url"
	"slices"
	"sync"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

const (
	// A problem is reported after confirmations surveys in a row have found it, confirmEvery apart. An overloaded
	// receiver can refuse one node and accept another by chance.
	confirmations = 3
	confirmEvery  = time.Second
	surveyEvery   = 15 * time.Second
	// forgetAfter ends a detour that no comparison has confirmed. The next attempt tries this node again.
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
	for wait := confirmEvery; r.hasDetours(); {
		select {
		case <-time.After(wait):
		case <-r.ctx.Done():
			return
		}

		r.forgetOld()
		s := r.survey()
		missing = inARow(missing, s.code != "")
		unfit = inARow(unfit, s.blamesNode())
		if missing >= confirmations {
			r.report(problemOf(s.code, unfit >= confirmations))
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
	r.mu.Unlock()

	if suspect := r.suspect(); problem != nil && before == nil && suspect != nil {
		r.opt.Logger.Warn("only other nodes can connect to a receiver: they send for this node", "webhook", suspect.ID)
	}
}

// forgetOld drops the comparisons that are old, or whose webhooks have changed.
func (r *Router) forgetOld() {
	r.mu.Lock()
	defer r.mu.Unlock()

	maps.DeleteFunc(r.comparisons, func(_ uint32, c *comparison) bool { return c.olderThan(reuseFor) })
	maps.DeleteFunc(r.detours, func(ordinal uint32, c *comparison) bool {
		w := r.opt.Registry.Webhook(ordinal)
		return w == nil || w.Version != c.webhook.Version || c.olderThan(forgetAfter)
	})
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
	tenants int // that have webhooks
	// balance is the number of missed receivers minus the number of reached ones, by tenant. A tenant whose receivers
	// no node reaches has no entry.
	balance map[uint32]int
	code    string // of the error for a missed receiver; "": none was missed
}

// blamesNode reports whether the node misses most receivers of most tenants. A tenant can make its own receivers refuse
// a node. So it takes two tenants, unless only one has webhooks.
func (s *survey) blamesNode() bool {
	against := 0
	for _, balance := range s.balance {
		if balance > 0 {
			against++
		}
	}
	return against > len(s.balance)/2 && against >= min(2, s.tenants)
}

// survey compares the nodes for one webhook with a detour, and for random webhooks of random tenants.
func (r *Router) survey() *survey {
	tenants := shuffled(r.opt.Registry.Tenants())
	s := &survey{tenants: len(tenants), balance: map[uint32]int{}}
	suspect := r.suspect()
	if suspect == nil {
		return s
	}

	sample := r.receiversOf(suspect.Store, suspect)
	others := slices.DeleteFunc(tenants, func(tenant uint32) bool { return tenant == suspect.Store })
	for _, tenant := range others[:min(len(others), surveyedTenants-1)] {
		sample = append(sample, r.receiversOf(tenant)...)
	}

	results := make([]*comparison, len(sample))
	var comparing sync.WaitGroup
	for i, stored := range sample {
		if w, err := r.opt.Prepare(stored); err == nil {
			comparing.Go(func() { results[i] = r.compare(w, 0) })
		}
	}
	comparing.Wait()

	for _, c := range results {
		switch {
		case c == nil:
		case c.verdict == missed:
			s.balance[c.webhook.Store]++
			s.code = c.code
		case c.verdict == reached:
			s.balance[c.webhook.Store]--
		}
	}
	return s
}

// receiversOf adds random webhooks of a tenant to the chosen ones. They have different hosts and customers.
func (r *Router) receiversOf(tenant uint32, chosen ...*relay.Webhook) []*relay.Webhook {
	for looked, ordinal := range shuffled(r.opt.Registry.OfTenant(tenant).Ordinals) {
		if len(chosen) == surveyedReceivers || looked == maxLookedAt {
			break
		}

		w := r.opt.Registry.Webhook(ordinal)
		alike := func(other *relay.Webhook) bool {
			return w.Customer != "" && w.Customer == other.Customer || hostOf(w) == hostOf(other)
		}
		if w != nil && !w.DeliveriesPaused() && !slices.ContainsFunc(chosen, alike) {
			chosen = append(chosen, w)
		}
	}
	return chosen
}

// hostOf returns the host and port of a webhook, or "" for mail.
func hostOf(w *relay.Webhook) string {
	u, err := url.Parse(w.URL)
	if err != nil {
		return ""
	}
	return u.Host
}

// problemOf describes missed receivers. It has only the code of the error, because the rest may name a tenant's host.
func problemOf(code string, unfit bool) *relay.NodeProblem {
	p := &relay.NodeProblem{
		Kind:    relay.ProblemEgress,
		Message: fmt.Sprintf("the node can't connect to the receivers that other nodes reach (error %s)", code),
		Advice:  "check the node's egress proxy, firewall, DNS, CA bundle and --allow-destinations",
		Unfit:   unfit,
	}
	if !unfit {
		p.Kind = relay.ProblemDetour
		p.Message = fmt.Sprintf("the node can't connect to some receivers (error %s), so other nodes send to them", code)
		p.Advice += ", and whether receivers allow its address; its log names one of the webhooks"
	}
	return p
}
