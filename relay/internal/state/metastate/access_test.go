package metastate

import (
	"fmt"
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/statetest"
)

// scanCounter counts the rows that scans read.
type scanCounter struct {
	state.Batch
	rows int
}

func (s *scanCounter) Scan(lower, upper []byte, reverse bool, fn func(key, value []byte) bool) error {
	return s.Batch.Scan(lower, upper, reverse, func(key, value []byte) bool {
		s.rows++
		return fn(key, value)
	})
}

func TestANewTenantReadsOnlyTenantsThatTheKeyStoreLacks(t *testing.T) {
	b, known := &metaBench{t, statetest.NewMemory(nil), 0}, access.NewKeyStore()
	for i := range 100 {
		known.PutTenant(*b.apply((&PutTenant{Tenant: relay.Tenant{Name: fmt.Sprint("shop-", i)}}).Encode()).Tenant)
	}
	known.PutTenant(*b.apply((&DeleteTenant{Stamp: 1000, Tenant: 2}).Encode()).Tenant)
	for _, c := range []struct {
		name  string
		taken bool
		reads int
	}{
		{"shop-50", true, 1},
		{"new", false, 0},
		{"new", true, 1}, // the key store does not know it yet
		{"shop-0", false, 1},
	} {
		command, _ := (&PutTenant{Tenant: relay.Tenant{Name: c.name}}).Encode()
		command, _ = EncodeAudited(&relay.Audit{}, command)
		counter := &scanCounter{Batch: b.rows}
		r, err := FSM{NameFreeUpTo: known.NameFreeUpTo}.Apply(counter, 200, command)
		if err != nil || (r.Err != nil) != c.taken || counter.rows != c.reads {
			t.Errorf("%s: %+v, %v after %d rows", c.name, r, err, counter.rows)
		}
	}
}
