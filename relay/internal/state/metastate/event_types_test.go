package metastate

import (
	"fmt"
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/statetest"
)

func applyMeta(t *testing.T, w state.Batch, index uint64, c interface{ Encode() ([]byte, error) }) *Result {
	t.Helper()
	data, err := c.Encode()
	if err != nil {
		t.Fatal(err)
	}
	r, err := FSM{}.Apply(w, index, data)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func TestEventTypesAreCreatedChangedAndDeleted(t *testing.T) {
	w := statetest.NewMemory(nil)
	put := func(index, version uint64, tenant uint32, name, description string) *Result {
		t.Helper()
		return applyMeta(t, w, index, &PutEventType{Type: &relay.EventType{Tenant: tenant, Version: version, Name: name, Description: description, Sample: []byte(`{"a":"<"}`)}})
	}
	list := func() (all []string) {
		if err := EventTypes(w, func(e *relay.EventType) {
			all = append(all, fmt.Sprint(e.Tenant, e.Name, e.Description, e.Version, string(e.Sample)))
		}); err != nil {
			t.Fatal(err)
		}
		return all
	}
	put(1, 0, 1, "invoice.paid", "first")
	put(2, 0, 2, "invoice.paid", "another store's")
	if r := put(3, 0, 1, "invoice.paid", "made twice"); r.Err == nil || r.Err.Code != relay.CodeConflict {
		t.Errorf("made twice: %+v", r)
	}
	if r := put(4, 1, 1, "invoice.paid", "second"); r.Err != nil || r.Type.Version != 4 {
		t.Errorf("changed: %+v", r)
	}
	if r := put(5, 1, 1, "invoice.paid", "late"); r.Err == nil {
		t.Error("a change of what another had changed was taken")
	}
	if got := fmt.Sprint(list()); got != `[1invoice.paidsecond4{"a":"<"} 2invoice.paidanother store's2{"a":"<"}]` {
		t.Error(got)
	}
	if r := applyMeta(t, w, 6, &DeleteEventType{Tenant: 1, Name: "invoice.paid"}); r.Err != nil || !r.Deleted || r.Type.Name != "invoice.paid" {
		t.Errorf("deleted: %+v", r)
	}
	if r := applyMeta(t, w, 7, &DeleteEventType{Tenant: 1, Name: "invoice.paid"}); r.Err == nil || r.Err.Code != relay.CodeNotFound {
		t.Errorf("deleted twice: %+v", r)
	}
	if r := put(8, 4, 1, "invoice.paid", "back from the dead"); r.Err == nil {
		t.Error("a change of what is gone was taken")
	}
	for i := range relay.MaxEventTypes {
		put(uint64(10+i), 0, 1, fmt.Sprint("t", i), "")
	}
	if r := put(5000, 0, 1, "more", ""); r.Err == nil {
		t.Error("no limit")
	}
	if r := put(5001, 10, 1, "t0", "changed"); r.Err != nil {
		t.Errorf("a full store's types cannot be changed: %+v", r)
	}
	if r := put(5002, 0, 2, "more", ""); r.Err != nil {
		t.Errorf("one store's limit is another's: %+v", r)
	}
}
