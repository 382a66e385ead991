package catalogue

import (
	"bytes"
	"slices"
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/reference"
)

func TestBuiltInTypesReferToTheirShopperOrderAndProduct(t *testing.T) {
	for _, builtIn := range AllBuiltIn() {
		if err := reference.CheckFields(builtIn.References); err != nil {
			t.Errorf("%s: %v", builtIn.Name, err)
		}
		for _, value := range []string{"ord_789", "cus_456", "customer@example.com", "john@example.com", "WDG-001"} {
			inSample := bytes.Contains(builtIn.Sample, []byte(`"`+value+`"`))
			if inSample && reference.NewValue(value).FieldIn(builtIn.indexed, builtIn.Sample) == "" {
				t.Errorf("%s is not found by %s", builtIn.Name, value)
			}
		}
	}
}

func TestChangedBuiltInTypeKeepsItsReferencesUnlessItNamesOthers(t *testing.T) {
	types := New()
	types.Put(&relay.EventType{Tenant: 1, Name: "product.created"})
	types.Put(&relay.EventType{Tenant: 2, Name: "product.created", References: &[]string{"ean"}})
	types.Put(&relay.EventType{Tenant: 3, Name: "product.created", References: &[]string{}})

	for tenant, want := range map[uint32][]string{1: {"sku", "product_id", "id"}, 2: {"ean"}, 3: {}} {
		got, fingerprint := types.ReferencesOf(tenant, "product.created")
		listed := types.References(tenant)["product.created"]
		if !slices.Equal(got, want) || !slices.Equal(listed, want) || fingerprint != reference.Fingerprint(want) {
			t.Errorf("tenant %d has %v and %v, want %v", tenant, got, listed, want)
		}
	}
}

func TestRowOfAnOrdersTableIsFoundByItsID(t *testing.T) {
	fields, _ := New().ReferencesOf(1, "order.updated")
	if reference.NewValue("789").FieldIn(fields, []byte(`{"id":789,"status":"paid"}`)) != "id" {
		t.Errorf("not found with %v", fields)
	}
}
