package metastate

import (
	"fmt"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state/statetest"
)

// createAndDelete creates a webhook, and deletes it at a time in unix seconds.
func (b *metaBench) createAndDelete(w relay.Webhook, at int64) {
	b.Helper()
	stored := b.apply((&PutWebhook{Webhook: &w}).Encode()).Webhook
	remains := stored.Remains(at*1000, strings.Clone)
	b.apply((&DeleteWebhook{Stamp: at * 1000, Tenant: w.Tenant, ID: w.ID, Remains: remains}).Encode())
}

func (b *metaBench) hasRemains(tenant uint32, id string) bool {
	b.Helper()
	remains, err := FindRemains(b.rows, tenant, id)
	if err != nil {
		b.Fatal(err)
	}
	return remains != nil
}

func (b *metaBench) rowsOfRemains() (n int) {
	for key := range b.rows.Rows {
		if key[0] == tableRemains || key[0] == tableRemainsOwner {
			n++
		}
	}
	return n
}

func remainsFormats(t testing.TB) map[string][]byte {
	b := &metaBench{t, statetest.NewMemory(nil), 0}
	b.createAndDelete(relay.Webhook{Tenant: 1, ID: "w", Customer: "c", Name: "n", URL: "http://a/"}, 7)
	expire, err := (&ExpireRemains{Before: 7}).Encode()
	if err != nil {
		t.Fatal(err)
	}

	return map[string][]byte{
		"command expire remains": expire,
		"key remains":            keyRemains(1, "w"),
		"key remains owner":      keyRemainsOwner(&relay.DeletedWebhook{Tenant: 1, Customer: "c", Ordinal: 3}, 7),
		"row remains":            b.rows.Rows[string(keyRemains(1, "w"))],
	}
}

func TestTrialsDisplaceOnlyEachOther(t *testing.T) {
	b := &metaBench{t, statetest.NewMemory(nil), 0}
	b.createAndDelete(relay.Webhook{Tenant: 1, ID: "partner", Customer: "a", CreatedAt: 1}, 1000)
	b.createAndDelete(relay.Webhook{Tenant: 1, ID: "neighbour", Customer: "ab", CreatedAt: 1000}, 1000)
	b.createAndDelete(relay.Webhook{Tenant: 1, ID: "own", CreatedAt: 1000}, 1000)
	for i := range 2 * maxRemainsOfCustomer {
		b.createAndDelete(relay.Webhook{Tenant: 1, ID: fmt.Sprint(i), Customer: "a", CreatedAt: 2000}, 2001)
	}

	for _, id := range []string{"partner", "neighbour", "own", fmt.Sprint(2*maxRemainsOfCustomer - 1)} {
		if !b.hasRemains(1, id) {
			t.Errorf("%s was displaced", id)
		}
	}
	if got, want := b.rowsOfRemains(), 2*(maxRemainsOfCustomer+2); got != want {
		t.Errorf("%d rows, want %d", got, want)
	}
}

func TestRemainsGoWithTimeAndWithTheirTenant(t *testing.T) {
	b := &metaBench{t, statetest.NewMemory(nil), 0}
	shop := b.apply((&PutTenant{relay.Tenant{Name: "shop"}}).Encode()).Tenant.Ordinal
	b.createAndDelete(relay.Webhook{Tenant: 1, ID: "old"}, 1)
	b.createAndDelete(relay.Webhook{Tenant: 1, ID: "new"}, 2)
	b.createAndDelete(relay.Webhook{Tenant: shop, ID: "of shop", Customer: "a"}, 2)

	b.apply((&ExpireRemains{Before: 2000}).Encode())
	b.apply((&DeleteTenant{Stamp: 3000, Tenant: shop}).Encode())

	if !b.hasRemains(1, "new") || b.rowsOfRemains() != 2 {
		t.Errorf("%d rows are left", b.rowsOfRemains())
	}
	if id, err := DeletedWebhookID(b.rows, 1); id != "old" {
		t.Errorf("the id is %q: %v", id, err)
	}
}
