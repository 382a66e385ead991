package partitionstate

import (
	"bytes"
	"slices"
	"testing"

	"github.com/omnisales/edgerelay/relay"
)

func (r *rig) keep(id string) KeptOwner {
	n := r.event(id)
	n.Event.Type = relay.InboundFailed
	n.Event.OrderingKey = "in_1"
	n.Kept = []byte("sealed " + id)
	r.accept(n)
	return KeptOwnerOf(n.Event)
}

func (r *rig) wantKept(owner KeptOwner, want int) {
	r.t.Helper()
	count, _ := LoadKeptCount(r.rows, owner)
	page, err := KeptRequests(r.rows, owner, 0)

	if err != nil || len(page) != want || count.Requests != want {
		r.t.Errorf("%d requests, counted as %+v, %v; want %d", len(page), count, err, want)
	}
}

func TestKeptRequestOutlastsRetentionAndEvictionUntilItIsReleased(t *testing.T) {
	r := newRig(t)
	owner := r.keep("a")
	r.keep("a")
	r.keep("b")
	r.accept(r.event("other"))
	r.record(3)
	exists := func(sequence uint64) bool {
		e, _ := LoadHeader(r.rows, sequence)
		return e != nil
	}

	r.evictThrough(3)
	r.apply((&Expire{From: 1, Floor: 3}).Encode())
	r.wantKept(owner, 2)

	for range 2 {
		r.apply((&ReleaseKept{Sequences: []uint64{1}}).Encode())
	}
	r.apply((&DeleteReplayed{Sequences: []uint64{1, 2}}).Encode())
	r.wantKept(owner, 1)
	if exists(1) || !exists(2) || exists(3) {
		t.Errorf("the events exist: %t, %t, %t", exists(1), exists(2), exists(3))
	}
}

func TestReleasedAndErasedRequestsArePurged(t *testing.T) {
	r := newRig(t)
	owner := r.keep("a")
	r.keep("b")

	r.apply((&ReleaseKept{Sequences: []uint64{1}}).Encode())
	r.apply((&EraseEvents{Events: []EventToErase{{Sequence: 1}, {Sequence: 2}}}).Encode())
	r.wantKept(owner, 0)

	numbers, _ := PendingPurges(r.rows, 10)
	spans, _ := SpansToPurge(r.rows, numbers)
	for _, sequence := range []uint64{1, 2} {
		if !slices.ContainsFunc(spans, func(s [2][]byte) bool { return bytes.Equal(s[0], owner.keyOf(sequence)) }) {
			t.Errorf("request %d stays on the disks", sequence)
		}
	}
	if len(numbers) != 2 {
		t.Errorf("the purges are %v", numbers)
	}
}

func TestEachEndpointKeepsUpToItsLimit(t *testing.T) {
	r := newRig(t)
	owner := r.keep("a")
	fits := func(endpoint string, size int) bool {
		return CheckRoomToKeep(r.rows, &relay.Event{Tenant: owner.Tenant, OrderingKey: endpoint}, size) == nil
	}

	room := maxKeptBytes - len("sealed a")
	if !fits(owner.Endpoint, room) || fits(owner.Endpoint, room+1) || !fits("in_2", maxKeptBytes) {
		t.Error("the limit doesn't count exactly the endpoint's own requests")
	}

	r.keep("b")
	r.apply((&ReleaseKept{Sequences: []uint64{1}}).Encode())
	if !fits(owner.Endpoint, room) {
		t.Error("a released request still counts")
	}
}
