package share

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

func tenant(n int) relay.Owner   { return relay.Owner{Tenant: uint32(n)} }
func customer(n int) relay.Owner { return relay.Owner{Tenant: 1, Customer: fmt.Sprint("c", n)} }

// fill lets the owners take one unit in turns until none may take more.
func fill(p *Pool, l Limit, owners ...relay.Owner) {
	for before := -1; before != p.Total(); {
		before = p.Total()
		for _, o := range owners {
			if _, exceeds := l.Exceeds(o, p.Usage(o), 1); !exceeds {
				p.Add(o, 1)
			}
		}
	}
}

func TestShareOfASingleOwner(t *testing.T) {
	for _, c := range []struct {
		limit Limit
		owner relay.Owner
		want  int
	}{
		{Limit{Total: 1024, Rule: Half}, tenant(1), 512},
		{Limit{Total: 1024, Rule: Half}, customer(1), 256},
		{Limit{Total: 1024, Rule: Most}, tenant(1), 900},
		{Limit{Total: 1024, Rule: Most, OneTenant: true}, tenant(1), 1024},
		{Limit{Total: 1024, Rule: Most, OneTenant: true}, customer(1), 512},
		{Limit{Total: 1, Rule: Half}, customer(1), 1},
		{Limit{Total: 0, Rule: Most}, tenant(1), 0},
	} {
		var p Pool
		announced := c.limit.Share(c.owner, Usage{}).Free
		if fill(&p, c.limit, c.owner); p.Total() != c.want || announced != c.want {
			t.Errorf("%+v of %+v: took %d, and Share said %d; want %d", c.owner, c.limit, p.Total(), announced, c.want)
		}
	}
}

// A hundred owners come one after the other, take all that they may and return nothing. Then a newcomer still finds
// room, and each owner is refused because of its own share.
func TestRoomIsKeptForOwnersThatUseNone(t *testing.T) {
	for _, owner := range []func(int) relay.Owner{tenant, customer} {
		var p Pool
		l := Limit{Total: 2000, Rule: Half}
		for i := range 100 {
			fill(&p, l, owner(i+1))
			if who, _ := l.Exceeds(owner(i+1), p.Usage(owner(i+1)), 1); who != owner(i+1) {
				t.Fatalf("%+v is refused because of %+v", owner(i+1), who)
			}
		}
		if _, exceeds := l.Exceeds(owner(101), p.Usage(owner(101)), 1); exceeds {
			t.Errorf("%+v is refused, with %d in use", owner(101), p.Total())
		}
	}
}

// If units are returned, an owner that came late ends up with as many as the one that came first.
func TestSharesEvenOut(t *testing.T) {
	for _, rule := range []Rule{Half, Most} {
		var p Pool
		l, owners := Limit{Total: 10_000, Rule: rule}, []relay.Owner{tenant(1), tenant(2), tenant(3)}
		fill(&p, l, owners[0])
		for i := range 30_000 {
			fill(&p, l, owners...)
			p.Add(owners[i%3], -1)
		}
		first, last := p.Usage(owners[0]).Tenant, p.Usage(owners[2]).Tenant
		if last < first*95/100 {
			t.Errorf("%+v: the first has %d and the last %d", rule, first, last)
		}
	}
}

func TestLimitHoldsAndPoolForgetsIdleOwners(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 200 {
		var p Pool
		l := Limit{Total: r.IntN(300), Rule: []Rule{Half, Most}[r.IntN(2)]}
		taken := map[relay.Owner]int{}
		for range 500 {
			o := relay.Owner{Tenant: r.Uint32N(20), Customer: []string{"", "a", "b", "c"}[r.IntN(4)]}
			n := r.IntN(l.Share(o, p.Usage(o)).Free + 1)
			p.Add(o, n)
			if taken[o] += n; p.Total() > l.Total {
				t.Fatalf("%d of %+v are in use", p.Total(), l)
			}
		}
		for o, n := range taken {
			p.Add(o, -n)
		}
		if p.Total()+len(p.tenants)+len(p.customers) != 0 {
			t.Fatalf("left after all was returned: %+v", p)
		}
	}
}

func TestWeightCountsTheOwnerThatAsks(t *testing.T) {
	var p Pool
	p.Add(customer(1), 3)
	p.Add(customer(2), 1)
	for o, want := range map[relay.Owner]int{customer(1): 6, customer(2): 2, customer(3): 3, tenant(1): 3, tenant(2): 1} {
		if got := p.Weight(o); got != want {
			t.Errorf("%+v: %d, want %d", o, got, want)
		}
	}
}

// One tenant's customers can't push another tenant out of the report, and old refusals are forgotten.
func TestRefusalsAreBoundedAndExpire(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	r := NewRefusals(func() time.Time { return now })
	for i := range 1000 {
		r.Note(customer(i), relay.ResourceSlots)
	}
	now = now.Add(9 * time.Minute)
	r.Note(tenant(2), relay.ResourceStreams)
	other := relay.Refusal{Owner: tenant(2), Resource: relay.ResourceStreams, At: now.UnixMilli()}
	if got := r.Recent(); len(got) != maxCustomers+1 || got[0] != other {
		t.Errorf("%d refusals, starting with %+v", len(got), got[0])
	}
	now = now.Add(2 * time.Minute)
	older := other
	older.At--
	if got := Merge(append(r.Recent(), older)); !slices.Equal(got, []relay.Refusal{other}) {
		t.Errorf("after 11 minutes: %+v", got)
	}
}
