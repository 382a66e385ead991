package partition

import (
	"testing"

	"github.com/omnisales/edgerelay/relay"
)

// The field "customer" makes a reader skip those customers' events. Skipping doesn't help if the tenant is overloaded.
func TestBatchBlamesCustomersOnlyIfAllPartitionsDo(t *testing.T) {
	customer := &relay.Error{Code: relay.CodeOverloaded, Field: "customer", Refused: []string{"a"}}
	tenant := &relay.Error{Code: relay.CodeOverloaded}
	for _, c := range [][3]error{{customer, tenant, tenant}, {tenant, customer, tenant}, {customer, customer, customer}} {
		parts := []subBatch{{positions: []int{0}, err: c[0]}, {positions: []int{1}, err: c[1]}}
		if _, err := mergeResults(parts, 2); err != c[2] {
			t.Errorf("%#v and %#v: %#v", c[0], c[1], err)
		}
	}
}
