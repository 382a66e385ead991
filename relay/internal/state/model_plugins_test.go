package state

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
	"github.com/omnisales/edgerelay/relay/registry"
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
			m := &chains{metaBench: metaBench{t, newMemory(), 0}, rng: rand.New(rand.NewPCG(seed, 0)), live: registry.New(), versions: map[string][]version{}, last: map[string]int{},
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

func (ch *chains) step() {
	store := uint32(1 + ch.rng.IntN(2))
	name := []string{"a", "b"}[ch.rng.IntN(2)]
	hook := fmt.Sprintf("w%d", ch.rng.IntN(3))
	switch n := ch.rng.IntN(20); {
	case n < 6:
		ch.pushSome(store, name)
	case n < 9:
		ch.deleteSome(store, name)
	case n < 14:
		ch.chainSome(store, hook)
	case n < 16:
		ch.holdSome(store, hook, name)
	case n == 16:
		ch.show(ch.apply((&LiftQuarantine{store, hook, name}).Encode()))
		maps.DeleteFunc(ch.held, func(at string, _ int) bool { return at == ch.hold(store, hook, name) })
	case n == 17:
		ch.show(ch.apply((&DeleteWebhook{Store: store, ID: hook}).Encode()))
		ch.drop(store, hook)
	default:
		ch.forgetSome()
	}
}

func (ch *chains) at(store uint32, name string) string { return fmt.Sprintf("%d/%s", store, name) }
func (ch *chains) hold(store uint32, hook, name string) string {
	return ch.at(store, hook) + "/" + name
}

// show updates the registry with a result, as the replica package does.
func (ch *chains) show(r *MetaResult) *MetaResult {
	for _, p := range r.Plugins {
		ch.live.PutPlugin(p)
	}
	for _, w := range r.Released {
		ch.live.Put(w)
	}
	if r.Chain != nil {
		ch.live.PutChain(r.Chain)
	}
	ch.live.DropCollected(r.Forgotten, r.TruncatedChains)
	switch {
	case r.Webhook != nil && r.Deleted:
		ch.live.Delete(r.Webhook.Ordinal)
	case r.Webhook != nil:
		ch.live.Put(r.Webhook)
	}
	return r
}

// leads returns the version that a reference means now, according to the model. 0: none.
func (ch *chains) leads(store uint32, ref string) int {
	name, pinned, _ := relay.SplitRef(ref)
	found := 0
	for _, v := range ch.versions[ch.at(store, name)] {
		if !v.deleted && (pinned == 0 || v.number == pinned) {
			found = v.number
		}
	}
	return found
}

func (ch *chains) pushSome(store uint32, name string) {
	content := ch.rng.IntN(4)
	at := ch.at(store, name)
	ch.show(ch.push(store, name, fmt.Sprint("content ", content)))
	if n := ch.leads(store, name); n != 0 {
		for _, v := range ch.versions[at] {
			if v.number == n && v.content == content {
				return
			}
		}
	}
	ch.last[at]++
	ch.versions[at] = append(ch.versions[at], version{ch.last[at], content, false})
	ch.settle()
}

// settle ends quarantines of versions that no chain uses any longer.
func (ch *chains) settle() {
	maps.DeleteFunc(ch.held, func(at string, number int) bool {
		var store uint32
		var hook, name string
		if _, err := fmt.Sscanf(strings.ReplaceAll(at, "/", " "), "%d %s %s", &store, &hook, &name); err != nil {
			ch.Fatal(err)
		}
		return !ch.used(store, hook, name, number)
	})
}

func (ch *chains) used(store uint32, hook, name string, number int) bool {
	return slices.ContainsFunc(ch.hooks[ch.at(store, hook)], func(ref string) bool {
		of, _, _ := relay.SplitRef(ref)
		return of == name && ch.leads(store, ref) == number
	})
}

func (ch *chains) deleteSome(store uint32, name string) {
	number := ch.rng.IntN(ch.last[ch.at(store, name)] + 1)
	versions, going := ch.versions[ch.at(store, name)], 0
	inUse := false
	for _, v := range versions {
		if v.deleted || number != 0 && v.number != number {
			continue
		}
		going++
		for _, hook := range []string{"w0", "w1", "w2"} {
			inUse = inUse || ch.used(store, hook, name, v.number)
		}
	}
	r := ch.show(ch.delete(store, name, number))
	if refused := r.Err != nil; refused != (inUse || going == 0) {
		ch.Fatalf("delete %d of %s@%d: %+v, in use %v, %d would go", store, name, number, r.Err, inUse, going)
	}
	for i := range versions {
		if v := &versions[i]; !inUse && (number == 0 || v.number == number) {
			v.deleted = true
		}
	}
}

func (ch *chains) chainSome(store uint32, hook string) {
	var refs []string
	leads := true
	for range ch.rng.IntN(3) {
		ref := []string{"a", "b"}[ch.rng.IntN(2)]
		if ch.rng.IntN(2) == 0 {
			ref += fmt.Sprintf("@%d", 1+ch.rng.IntN(4))
		}
		refs, leads = append(refs, ref), leads && ch.leads(store, ref) != 0
	}
	at := ch.at(store, hook)
	r := ch.show(ch.chain(store, hook, refs...))
	if !slices.Equal(refs, ch.hooks[at]) && (r.Err == nil) != leads {
		ch.Fatalf("chain %s of %s: %+v", refs, at, r.Err)
	}
	if r.Err != nil {
		return
	}
	if ch.ordinals[at] != 0 && r.Webhook.Ordinal != ch.ordinals[at] || r.Chain == nil != slices.Equal(refs, ch.hooks[at]) {
		ch.Fatalf("chain %s of %s, which was %s: %+v", refs, at, ch.hooks[at], r)
	}
	if r.Chain != nil {
		maps.DeleteFunc(ch.held, func(h string, _ int) bool { return strings.HasPrefix(h, at+"/") })
	}
	ch.ordinals[at], ch.hooks[at] = r.Webhook.Ordinal, refs
}

func (ch *chains) holdSome(store uint32, hook, name string) {
	number := ch.leads(store, name)
	if ch.rng.IntN(3) == 0 {
		number = 1 + ch.rng.IntN(3)
	}
	r := ch.show(ch.apply((&PutQuarantine{store, hook, relay.Quarantine{Name: name, Version: number}}).Encode()))
	if used := number != 0 && ch.used(store, hook, name, number); used != (r.Err == nil) {
		ch.Fatalf("quarantine of %s@%d for %s, used %v: %+v", name, number, ch.at(store, hook), used, r.Err)
	}
	if at := ch.hold(store, hook, name); r.Err == nil && ch.held[at] == 0 {
		ch.held[at] = number
	} else if r.Err == nil && ch.held[at] != number { // the chain names the plugin twice, and the model tracks one
		ch.show(ch.apply((&LiftQuarantine{store, hook, name}).Encode()))
		delete(ch.held, at)
	}
}

func (ch *chains) drop(store uint32, hook string) {
	at := ch.at(store, hook)
	delete(ch.hooks, at)
	maps.DeleteFunc(ch.held, func(h string, _ int) bool { return strings.HasPrefix(h, at+"/") })
	maps.DeleteFunc(ch.was, func(w moment, _ string) bool { return w.webhook == ch.ordinals[at] })
	delete(ch.ordinals, at)
}

// forgetSome deletes random garbage-collection candidates, as if no event used them. The model forgets the chains that
// they belonged to, and nothing else.
func (ch *chains) forgetSome() {
	c := &CollectGarbage{}
	for _, past := range ch.pastByLot() {
		if past.Plugin != nil {
			c.Plugins = append(c.Plugins, PluginRef{past.Plugin.Store, past.Plugin.Name, past.Plugin.Version})
		} else {
			c.Floors = append(c.Floors, ChainRef{past.FirstKeptChain.Webhook, past.FirstKeptChain.Revision})
			ch.floors[past.FirstKeptChain.Webhook] = max(ch.floors[past.FirstKeptChain.Webhook], past.FirstKeptChain.Revision)
		}
		maps.DeleteFunc(ch.was, func(at moment, _ string) bool {
			return slices.ContainsFunc(past.References, func(s registry.RevisionRange) bool {
				return s.Webhook == at.webhook && s.From <= at.revision && at.revision < s.To
			})
		})
	}
	r := ch.show(ch.apply(c.Encode()))
	if len(r.Forgotten) != len(c.Plugins) {
		ch.Fatalf("%d of %d versions are forgotten", len(r.Forgotten), len(c.Plugins))
	}
}

func (ch *chains) pastByLot() (lot []registry.GCCandidate) {
	all := ch.live.GCCandidates()
	slices.SortFunc(all, func(a, b registry.GCCandidate) int {
		return cmp.Compare(fmt.Sprint(a.Plugin, a.FirstKeptChain), fmt.Sprint(b.Plugin, b.FirstKeptChain))
	})
	for _, past := range all {
		if ch.rng.IntN(3) == 0 {
			lot = append(lot, past)
		}
	}
	return lot
}

// write notes the revision and the chain that an event accepted now would get.
func (ch *chains) write() {
	for at, ordinal := range ch.ordinals {
		var store uint32
		if _, err := fmt.Sscanf(at, "%d/", &store); err != nil {
			ch.Fatal(err)
		}
		var links []string
		for _, ref := range ch.hooks[at] {
			name, _, _ := relay.SplitRef(ref)
			links = append(links, fmt.Sprintf("%s=%s@%d", ref, name, ch.leads(store, ref)))
		}
		now := moment{ordinal, ch.live.Revision(ordinal)}
		chain := strings.Join(links, " ")
		if before, ok := ch.was[now]; ok && before != chain {
			ch.Fatalf("webhook %s at revision %d was %q and is %q", at, now.revision, before, chain)
		}
		ch.was[now] = chain
	}
}

func (ch *chains) compare(r *registry.Registry) {
	ch.Helper()
	for at, want := range ch.was {
		if got := describe(r.Chain(at.webhook, at.revision)); got != want {
			ch.Fatalf("webhook %d at revision %d: %q, want %q", at.webhook, at.revision, got, want)
		}
	}
	for webhook, floor := range ch.floors {
		if got := describe(r.Chain(webhook, floor-1)); got != "forgotten=" {
			ch.Fatalf("webhook %d below its floor at %d: %q", webhook, floor, got)
		}
	}
	held := map[string]int{}
	for at, ordinal := range ch.ordinals {
		for _, q := range r.Webhook(ordinal).Quarantined {
			held[at+"/"+q.Name] = q.Version
		}
	}
	if !maps.Equal(held, ch.held) {
		ch.Fatalf("in quarantine %v, want %v", held, ch.held)
	}
	for at, versions := range ch.versions {
		var store uint32
		name := at[2:]
		if _, err := fmt.Sscanf(at, "%d/", &store); err != nil {
			ch.Fatal(err)
		}
		var want, got []int
		for _, v := range slices.Backward(versions) {
			if !v.deleted {
				want = append(want, v.number)
			}
		}
		for _, p := range r.Versions(store, name) {
			got = append(got, p.Version)
		}
		if !slices.Equal(got, want) {
			ch.Fatalf("versions of %s: %d, want %d", at, got, want)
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
func (ch *chains) restarted() *registry.Registry {
	var c registry.Snapshot
	err := firstError(Webhooks(ch.rows, func(w *relay.Webhook) { c.Webhooks = append(c.Webhooks, w) }), Plugins(ch.rows, func(p *relay.Plugin) { c.Plugins = append(c.Plugins, p) }),
		Chains(ch.rows, func(h *relay.Chain) { c.Chains = append(c.Chains, h) }))
	if err != nil {
		ch.Fatal(err)
	}
	if c.Revision, err = Revision(ch.rows); err != nil {
		ch.Fatal(err)
	}
	for _, h := range c.Chains {
		if !slices.Contains(slices.Collect(maps.Values(ch.ordinals)), h.Webhook) {
			ch.Fatalf("a chain of webhook %d, which was deleted", h.Webhook)
		}
	}
	r := registry.New()
	r.Reset(c)
	return r
}
