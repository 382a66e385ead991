package partitionstate

import (
	"slices"
	"testing"
)

func TestLabelsOfEventsWithoutDataAreErased(t *testing.T) {
	fields := []string{"id", "email"}
	for _, c := range []struct {
		name, label, value, field string
		indexed                   []string
		want                      bool
	}{
		{"unindexed", "7", "7", "", nil, true},
		{"unindexed, with an address", "cart/A@b.c", "a@b.c", "", nil, true},
		{"unindexed, with a number that may mean anything", "store-7", "7", "", nil, false},
		{"one field", "cart/7", "7", "id", fields, true},
		{"a former field", "cart/7", "7", "shopper", []string{"id", "shopper"}, true},
		{"a pasted value", "7", "7 ", "", nil, true},
		{"a field of other types", "7", "7", "sku", fields, false},
		{"another reference, whose hash is erased too", "cart/A@b.c", "7", "", fields, true},
		{"no reference", "warehouse", "7", "", fields, false},
	} {
		r := newRig(t)
		n := withReferences(r.event("a"), `{"id":7,"email":"a@b.c"}`, c.indexed...)
		n.Event.OrderingKey = c.label
		r.accept(n)
		r.record(1)
		r.apply((&Evict{Stamp: r.stamp, Bodies: 1}).Encode())

		q := byReference(c.value, fields...)
		q.Reference.Field = c.field
		if got := r.toErase(q); slices.Equal(got, []EventToErase{{Sequence: 1, OrderingKey: true}}) != c.want {
			t.Errorf("%s: erases %v", c.name, got)
		}
	}
}

func TestLabelsWithALongerNumberStay(t *testing.T) {
	r := newRig(t)
	n := withReferences(r.event("a"), `{"id":7}`, "id")
	n.Event.OrderingKey = "store-77/7"
	n.Event.Customer = "merchant-17"
	n.Event.Channels = []string{"store-70"}
	r.accept(n)

	if got := r.toErase(byReference("7", "id")); !slices.Equal(got, []EventToErase{{Sequence: 1, OrderingKey: true}}) {
		t.Errorf("erases %v", got)
	}
}

func TestErasedEventsWithOneIDStayDuplicates(t *testing.T) {
	r := newRig(t)
	events := []NewEvent{r.event("a"), r.event("a")}
	for i, key := range []string{"older", "newer"} {
		events[i].Event.OrderingKey = key
		events[i].Digest[0] = byte(i)
	}
	r.accept(events...)
	both := []EventToErase{{Sequence: 1, OrderingKey: true}, {Sequence: 2, OrderingKey: true}}
	r.apply((&EraseEvents{Stamp: r.stamp, Events: both}).Encode())
	r.record(2)

	if got := r.accept(events...).Accepted; !got[0].Duplicate || !got[1].Duplicate {
		t.Errorf("published again: %+v", got)
	}
	r.apply((&Expire{Stamp: r.stamp, From: 1, Floor: 1, FailedBefore: r.stamp}).Encode())
	if got := r.accept(events[1]).Accepted[0]; !got.Duplicate {
		t.Errorf("after the older event has expired: %+v", got)
	}
}
