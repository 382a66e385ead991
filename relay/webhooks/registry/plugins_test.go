package registry

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay"
)

func version(tenant uint32, name string, n int, begins, ends uint32) *relay.Plugin {
	return &relay.Plugin{Tenant: tenant, Name: name, Version: n, FirstRevision: begins, EndRevision: ends, DeletedAt: int64(ends)}
}

// chained returns a webhook with plugins, and its chain.
func chained(ordinal, tenant, revision uint32, refs ...string) (*relay.Webhook, *relay.Chain) {
	w := hook(ordinal, tenant, "*")
	w.Revision = revision
	for _, ref := range refs {
		w.Plugins = append(w.Plugins, relay.ChainEntry{Name: ref})
	}
	return w, &relay.Chain{Webhook: ordinal, Revision: revision, At: int64(revision), Plugins: w.Plugins}
}

// shop returns a registry in which plugin a has two versions, one of them deleted, and all versions of b are deleted.
// Webhook 1 has had two chains, 2 and 3 one each, 4 none.
func shop() *Registry {
	h1, c1 := chained(1, 1, 9, "a")
	h2, c2 := chained(2, 1, 5, "a@2", "a@2")
	h3, c3 := chained(3, 2, 6, "a")
	_, old := chained(1, 1, 4, "a@1", "b")
	r := New()
	r.Reset(Snapshot{Webhooks: []*relay.Webhook{h1, h2, h3, hook(4, 1, "*")}, Chains: []*relay.Chain{old, c1, c2, c3}, Revision: 12,
		Plugins: []*relay.Plugin{version(1, "a", 1, 2, 10), version(1, "a", 2, 3, 0), version(1, "b", 1, 1, 11), version(1, "c", 1, 8, 0), version(1, "d", 1, 7, 12), version(2, "a", 1, 6, 0)}})
	return r
}

func refs(versions ...*relay.Plugin) string {
	var out []string
	for _, p := range versions {
		if p == nil {
			out = append(out, "none")
		} else {
			out = append(out, fmt.Sprintf("%d/%s", p.Tenant, p.Ref()))
		}
	}
	return strings.Join(out, " ")
}

func TestChainOfARevisionIsFound(t *testing.T) {
	r := shop()
	for _, c := range []struct {
		webhook, revision uint32
		want              string
	}{
		{1, 3, ""}, {1, 4, "1/a@1 1/b@1"}, {1, 8, "1/a@1 1/b@1"}, {1, 9, "1/a@2"}, {1, 12, "1/a@2"},
		{2, 4, ""}, {2, 5, "1/a@2 1/a@2"}, {3, 12, "2/a@1"}, {4, 1, ""}, {4, 7, ""},
		{1, 13, "none"}, {9, 1, "none"}, // not known
	} {
		for range 2 {
			var got []*relay.Plugin
			for _, link := range r.Chain(c.webhook, c.revision) {
				got = append(got, link.Plugin)
			}
			if refs(got...) != c.want {
				t.Errorf("webhook %d at revision %d: %s, want %s", c.webhook, c.revision, refs(got...), c.want)
			}
		}
	}
	for ordinal, want := range map[uint32]uint32{1: 12, 2: 12, 4: 7, 9: 12} {
		if got := r.Revision(ordinal); got != want {
			t.Errorf("an event for webhook %d names revision %d, want %d", ordinal, got, want)
		}
	}
}

func TestPluginsAndTheirUsersAreFound(t *testing.T) {
	r := shop()
	for what, c := range map[string][2]string{
		"the newest":         {refs(r.Plugin(1, "a", 0)), "1/a@2"},
		"another version":    {refs(r.Plugin(2, "a", 1)), "2/a@1"},
		"deleted":            {refs(r.Plugin(1, "a", 1), r.Plugin(1, "b", 0), r.Plugin(3, "a", 0)), "none none none"},
		"versions":           {refs(r.Versions(1, "a")...), "1/a@2"},
		"versions of none":   {refs(append(r.Versions(1, "x"), r.Versions(3, "a")...)...), ""},
		"a page":             {refs(r.Plugins(1, "", 1)...), "1/a@2"},
		"the next page":      {refs(r.Plugins(1, "a", 9)...), "1/c@1"},
		"no store":           {refs(r.Plugins(3, "", 9)...), ""},
		"users of a name":    {hooks(r.UsedBy(1, "a", 0)), "1 2"},
		"of a version":       {hooks(r.UsedBy(1, "a", 2)), "1 2"},
		"of one deleted":     {hooks(r.UsedBy(1, "a", 1)), ""},
		"of another store's": {hooks(r.UsedBy(2, "a", 1)), "3"},
		"of none":            {hooks(append(r.UsedBy(1, "c", 0), r.UsedBy(3, "a", 0)...)), ""},
	} {
		if c[0] != c[1] {
			t.Errorf("%s: %q, want %q", what, c[0], c[1])
		}
	}
	inUse := r.ActiveVersions()
	slices.SortFunc(inUse, func(a, b *relay.Plugin) int { return int(a.Tenant) - int(b.Tenant) })
	if got := refs(inUse...); got != "1/a@2 2/a@1" {
		t.Errorf("in use: %s", got)
	}
	r.Delete(1)
	r.Put(hook(2, 1, "*"))
	if got := hooks(r.UsedBy(1, "a", 0)); got != "" {
		t.Errorf("still used by %s", got)
	}
}

func hooks(all []*relay.Webhook) string {
	var out []string
	for _, w := range all {
		out = append(out, fmt.Sprint(w.Ordinal))
	}
	return strings.Join(out, " ")
}

func TestGCCandidatesAreReplacedChainsAndDeletedVersions(t *testing.T) {
	got := map[string]string{}
	for _, p := range shop().GCCandidates() {
		what := ""
		if p.Plugin != nil {
			what = p.Plugin.Ref()
		} else {
			what = fmt.Sprint("chains of ", p.FirstKeptChain.Webhook, " before ", p.FirstKeptChain.Revision)
		}
		got[what] = fmt.Sprint(p.At, p.References)
	}
	want := map[string]string{
		"a@1": "10 [{1 4 9} {1 9 10}]", // the second chain means a@2, and takes the newest there is
		"b@1": "11 [{1 4 9}]", "d@1": "12 []", "chains of 1 before 9": "9 [{1 0 9}]",
	}
	if fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("got  %v\nwant %v", got, want)
	}
}

// Every attempt looks up the chain of its event.
func BenchmarkChain(b *testing.B) {
	r := shop()
	for name, ordinal := range map[string]uint32{"none": 4, "one": 1} {
		revision := r.Revision(ordinal)
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				r.Chain(ordinal, revision)
			}
		})
	}
}

func TestReplacedFindsTheFirstChangeOfAChain(t *testing.T) {
	r := New()
	following, pinned := []relay.ChainEntry{{Name: "a"}}, []relay.ChainEntry{{Name: "a@1"}}
	r.PutPlugin(&relay.Plugin{Tenant: 1, Name: "a", Version: 1, FirstRevision: 2, CreatedAt: 2})
	r.PutChain(&relay.Chain{Webhook: 1, Revision: 3, At: 3000, Plugins: following})
	r.PutPlugin(&relay.Plugin{Tenant: 1, Name: "a", Version: 2, FirstRevision: 4, CreatedAt: 4})
	r.PutChain(&relay.Chain{Webhook: 1, Revision: 5, At: 5000, Plugins: pinned})
	r.PutPlugin(&relay.Plugin{Tenant: 1, Name: "a", Version: 3, FirstRevision: 6, CreatedAt: 6})
	r.Put(&relay.Webhook{Ordinal: 1, Tenant: 1, Revision: 5, Plugins: pinned})

	for revision, want := range map[uint32]int64{1: 3000, 3: 4000, 4: 5000, 5: 0, 6: 0} {
		if at, replaced := r.Replaced(1, revision); at != want || replaced != (want != 0) {
			t.Errorf("revision %d: got %d and %t, want %d", revision, at, replaced, want)
		}
	}
}
