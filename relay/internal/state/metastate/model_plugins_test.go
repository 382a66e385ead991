package metastate

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cluster/testseed"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state/statetest"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
)

// chains is a model of tenants, plugin versions and chains. After every step it notes the chain of each webhook, and
// compares the registry with the notes for every past revision.
type chains struct {
	metaBench
	rng      *rand.Rand
	live     *registry.Registry // updated with each result
	versions map[string][]version
	last     map[string]int      // by name
	hooks    map[string][]string // refs by "store/id"
	held     map[string]int      // hook and name: version in quarantine
	ordinals map[string]uint32
	was      map[moment]string // the chain of a webhook at a revision
	floors   map[uint32]uint32 // by webhook: chains before this revision were deleted
}

type version struct {
	number  int
	content int
	deleted bool
}

type moment struct{ webhook, revision uint32 }

// Random operations change chains, versions and quarantines.
func TestChainsOfPastEventsNeverChange(t *testing.T) {
	for _, seed := range testseed.Several(t, 4) {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			m := &chains{metaBench: metaBench{t, statetest.NewMemory(nil), 0}, rng: rand.New(rand.NewPCG(seed, 0)), live: registry.New(), versions: map[string][]version{}, last: map[string]int{},
				hooks: map[string][]string{}, held: map[string]int{}, ordinals: map[string]uint32{}, was: map[moment]string{}, floors: map[uint32]uint32{}}
			for i := range 300 {
				m.step()
				m.write()
				if i%20 == 0 {
					m.compare(m.live)
				}
			}
			m.compare(m.live)
			m.compare(m.restarted())
		})
	}
}

func (c *chains) step() {
	tenant := uint32(1 + c.rng.IntN(2))
	name := []string{"a", "b"}[c.rng.IntN(2)]
	webhook := fmt.Sprintf("w%d", c.rng.IntN(3))
	switch n := c.rng.IntN(20); {
	case n < 6:
		c.pushSome(tenant, name)
	case n < 9:
		c.deleteSome(tenant, name)
	case n < 14:
		c.chainSome(tenant, webhook)
	case n < 16:
		c.holdSome(tenant, webhook, name)
	case n == 16:
		c.show(c.apply((&LiftQuarantine{tenant, webhook, name}).Encode()))
		maps.DeleteFunc(c.held, func(at string, _ int) bool { return at == c.hold(tenant, webhook, name) })
	case n == 17:
		c.show(c.apply((&DeleteWebhook{Tenant: tenant, ID: webhook}).Encode()))
		c.drop(tenant, webhook)
	default:
		c.collectSome()
	}
}

func (c *chains) at(tenant uint32, name string) string { return fmt.Sprintf("%d/%s", tenant, name) }
func (c *chains) hold(tenant uint32, webhook, name string) string {
	return c.at(tenant, webhook) + "/" + name
}

// show updates the registry with a result, as the replica package does.
func (c *chains) show(r *Result) *Result {
	for _, p := range r.Plugins {
		c.live.PutPlugin(p)
	}
	for _, w := range r.Released {
		c.live.Put(w)
	}
	if r.Chain != nil {
		c.live.PutChain(r.Chain)
	}
	c.live.DropCollected(r.CollectedPlugins, r.TruncatedChains)
	switch {
	case r.Webhook != nil && r.Deleted:
		c.live.Delete(r.Webhook.Ordinal)
	case r.Webhook != nil:
		c.live.Put(r.Webhook)
	}
	return r
}

// leads returns the version that a reference means now, according to the model. 0: none.
func (c *chains) leads(tenant uint32, ref string) int {
	name, pinned, _ := relay.SplitRef(ref)
	found := 0
	for _, v := range c.versions[c.at(tenant, name)] {
		if !v.deleted && (pinned == 0 || v.number == pinned) {
			found = v.number
		}
	}
	return found
}

func (c *chains) pushSome(tenant uint32, name string) {
	content := c.rng.IntN(4)
	at := c.at(tenant, name)
	c.show(c.push(tenant, name, fmt.Sprint("content ", content)))
	if n := c.leads(tenant, name); n != 0 {
		for _, v := range c.versions[at] {
			if v.number == n && v.content == content {
				return
			}
		}
	}
	c.last[at]++
	c.versions[at] = append(c.versions[at], version{c.last[at], content, false})
	c.endQuarantines()
}

// endQuarantines ends quarantines of versions that no chain uses any longer.
func (c *chains) endQuarantines() {
	maps.DeleteFunc(c.held, func(at string, number int) bool {
		var tenant uint32
		var webhook, name string
		if _, err := fmt.Sscanf(strings.ReplaceAll(at, "/", " "), "%d %s %s", &tenant, &webhook, &name); err != nil {
			c.Fatal(err)
		}
		return !c.used(tenant, webhook, name, number)
	})
}

func (c *chains) used(tenant uint32, webhook, name string, number int) bool {
	return slices.ContainsFunc(c.hooks[c.at(tenant, webhook)], func(ref string) bool {
		of, _, _ := relay.SplitRef(ref)
		return of == name && c.leads(tenant, ref) == number
	})
}

func (c *chains) deleteSome(tenant uint32, name string) {
	number := c.rng.IntN(c.last[c.at(tenant, name)] + 1)
	versions, going := c.versions[c.at(tenant, name)], 0
	inUse := false
	for _, v := range versions {
		if v.deleted || number != 0 && v.number != number {
			continue
		}
		going++
		for _, webhook := range []string{"w0", "w1", "w2"} {
			inUse = inUse || c.used(tenant, webhook, name, v.number)
		}
	}
	r := c.show(c.delete(tenant, name, number))
	if refused := r.Err != nil; refused != (inUse || going == 0) {
		c.Fatalf("delete %d of %s@%d: %+v, in use %v, %d would go", tenant, name, number, r.Err, inUse, going)
	}
	for i := range versions {
		if v := &versions[i]; !inUse && (number == 0 || v.number == number) {
			v.deleted = true
		}
	}
}

func (c *chains) chainSome(tenant uint32, webhook string) {
	var refs []string
	leads := true
	for range c.rng.IntN(3) {
		ref := []string{"a", "b"}[c.rng.IntN(2)]
		if c.rng.IntN(2) == 0 {
			ref += fmt.Sprintf("@%d", 1+c.rng.IntN(4))
		}
		refs, leads = append(refs, ref), leads && c.leads(tenant, ref) != 0
	}
	at := c.at(tenant, webhook)
	r := c.show(c.chain(tenant, webhook, refs...))
	if !slices.Equal(refs, c.hooks[at]) && (r.Err == nil) != leads {
		c.Fatalf("chain %s of %s: %+v", refs, at, r.Err)
	}
	if r.Err != nil {
		return
	}
	if c.ordinals[at] != 0 && r.Webhook.Ordinal != c.ordinals[at] || r.Chain == nil != slices.Equal(refs, c.hooks[at]) {
		c.Fatalf("chain %s of %s, which was %s: %+v", refs, at, c.hooks[at], r)
	}
	if r.Chain != nil {
		maps.DeleteFunc(c.held, func(h string, _ int) bool { return strings.HasPrefix(h, at+"/") })
	}
	c.ordinals[at], c.hooks[at] = r.Webhook.Ordinal, refs
}

func (c *chains) holdSome(tenant uint32, webhook, name string) {
	number := c.leads(tenant, name)
	if c.rng.IntN(3) == 0 {
		number = 1 + c.rng.IntN(3)
	}
	r := c.show(c.apply((&PutQuarantine{tenant, webhook, relay.Quarantine{Name: name, Version: number}}).Encode()))
	if used := number != 0 && c.used(tenant, webhook, name, number); used != (r.Err == nil) {
		c.Fatalf("quarantine of %s@%d for %s, used %v: %+v", name, number, c.at(tenant, webhook), used, r.Err)
	}
	if at := c.hold(tenant, webhook, name); r.Err == nil && c.held[at] == 0 {
		c.held[at] = number
	} else if r.Err == nil && c.held[at] != number { // the chain names the plugin twice, and the model tracks one
		c.show(c.apply((&LiftQuarantine{tenant, webhook, name}).Encode()))
		delete(c.held, at)
	}
}

func (c *chains) drop(tenant uint32, webhook string) {
	at := c.at(tenant, webhook)
	delete(c.hooks, at)
	maps.DeleteFunc(c.held, func(h string, _ int) bool { return strings.HasPrefix(h, at+"/") })
	maps.DeleteFunc(c.was, func(w moment, _ string) bool { return w.webhook == c.ordinals[at] })
	delete(c.ordinals, at)
}

// collectSome deletes random garbage-collection candidates, as if no event used them. The model forgets the chains that
// they belonged to, and nothing else.
func (c *chains) collectSome() {
	other := &CollectGarbage{}
	for _, past := range c.pastByLot() {
		if past.Plugin != nil {
			other.Plugins = append(other.Plugins, PluginRef{past.Plugin.Tenant, past.Plugin.Name, past.Plugin.Version})
		} else {
			other.OldestChains = append(other.OldestChains, ChainRef{past.FirstKeptChain.Webhook, past.FirstKeptChain.Revision})
			c.floors[past.FirstKeptChain.Webhook] = max(c.floors[past.FirstKeptChain.Webhook], past.FirstKeptChain.Revision)
		}
		maps.DeleteFunc(c.was, func(at moment, _ string) bool {
			return slices.ContainsFunc(past.References, func(s registry.RevisionRange) bool {
				return s.Webhook == at.webhook && s.From <= at.revision && at.revision < s.To
			})
		})
	}
	r := c.show(c.apply(other.Encode()))
	if len(r.CollectedPlugins) != len(other.Plugins) {
		c.Fatalf("%d of %d versions are collected", len(r.CollectedPlugins), len(other.Plugins))
	}
}

func (c *chains) pastByLot() (lot []registry.GCCandidate) {
	all := c.live.GCCandidates()
	slices.SortFunc(all, func(a, b registry.GCCandidate) int {
		return cmp.Compare(fmt.Sprint(a.Plugin, a.FirstKeptChain), fmt.Sprint(b.Plugin, b.FirstKeptChain))
	})
	for _, past := range all {
		if c.rng.IntN(3) == 0 {
			lot = append(lot, past)
		}
	}
	return lot
}

// write notes the revision and the chain that an event accepted now would get.
func (c *chains) write() {
	for at, ordinal := range c.ordinals {
		var tenant uint32
		if _, err := fmt.Sscanf(at, "%d/", &tenant); err != nil {
			c.Fatal(err)
		}
		var links []string
		for _, ref := range c.hooks[at] {
			name, _, _ := relay.SplitRef(ref)
			links = append(links, fmt.Sprintf("%s=%s@%d", ref, name, c.leads(tenant, ref)))
		}
		now := moment{ordinal, c.live.Revision(ordinal)}
		chain := strings.Join(links, " ")
		if before, ok := c.was[now]; ok && before != chain {
			c.Fatalf("webhook %s at revision %d was %q and is %q", at, now.revision, before, chain)
		}
		c.was[now] = chain
	}
}

func (c *chains) compare(r *registry.Registry) {
	c.Helper()
	for at, want := range c.was {
		if got := describe(r.Chain(at.webhook, at.revision)); got != want {
			c.Fatalf("webhook %d at revision %d: %q, want %q", at.webhook, at.revision, got, want)
		}
	}
	for webhook, floor := range c.floors {
		if got := describe(r.Chain(webhook, floor-1)); got != "forgotten=" {
			c.Fatalf("webhook %d below its floor at %d: %q", webhook, floor, got)
		}
	}
	held := map[string]int{}
	for at, ordinal := range c.ordinals {
		for _, q := range r.Webhook(ordinal).Quarantined {
			held[at+"/"+q.Name] = q.Version
		}
	}
	if !maps.Equal(held, c.held) {
		c.Fatalf("in quarantine %v, want %v", held, c.held)
	}
	for at, versions := range c.versions {
		var tenant uint32
		name := at[2:]
		if _, err := fmt.Sscanf(at, "%d/", &tenant); err != nil {
			c.Fatal(err)
		}
		var want, got []int
		for _, v := range slices.Backward(versions) {
			if !v.deleted {
				want = append(want, v.number)
			}
		}
		for _, p := range r.Versions(tenant, name) {
			got = append(got, p.Version)
		}
		if !slices.Equal(got, want) {
			c.Fatalf("versions of %s: %d, want %d", at, got, want)
		}
	}
}

func describe(chain []relay.ResolvedPlugin) string {
	var links []string
	for _, l := range chain {
		ref := ""
		if l.Plugin != nil {
			ref = l.Plugin.Ref()
		}
		links = append(links, l.Use.Name+"="+ref)
	}
	return strings.Join(links, " ")
}

// restarted returns a registry that is loaded from the rows.
func (c *chains) restarted() *registry.Registry {
	var other registry.Snapshot
	err := cmp.Or(Webhooks(c.rows, func(w *relay.Webhook) { other.Webhooks = append(other.Webhooks, w) }), Plugins(c.rows, func(p *relay.Plugin) { other.Plugins = append(other.Plugins, p) }),
		Chains(c.rows, func(h *relay.Chain) { other.Chains = append(other.Chains, h) }))
	if err != nil {
		c.Fatal(err)
	}
	if other.Revision, err = Revision(c.rows); err != nil {
		c.Fatal(err)
	}
	for _, h := range other.Chains {
		if !slices.Contains(slices.Collect(maps.Values(c.ordinals)), h.Webhook) {
			c.Fatalf("a chain of webhook %d, which was deleted", h.Webhook)
		}
	}
	r := registry.New()
	r.Reset(other)
	return r
}
