package partitionstate

import (
	"fmt"
	"strings"
	"testing"
)

func TestIDFilterHasAllIDsAndFewOthers(t *testing.T) {
	r := newRig(t)
	events := make([]NewEvent, idsPerScan+500)
	for i := range events {
		events[i] = r.event(fmt.Sprint("order-", i))
		events[i].Event.OrderingKey = strings.Repeat("k", i%3)
	}
	r.accept(events...)

	pauses := 0
	filter, err := FilterIDs(r.rows, uint64(len(events)), func() error { pauses++; return nil })
	if err != nil || pauses != 1 || len(filter) != len(events) {
		t.Fatalf("%d bytes after %d pauses: %v", len(filter), pauses, err)
	}

	others := 0
	for _, n := range events {
		e := n.Event
		if !filter.MayContain(e.Tenant, e.ID) {
			t.Fatalf("%s is missing", e.ID)
		}
		if filter.MayContain(e.Tenant+1, e.ID) || filter.MayContain(e.Tenant, e.ID+"x") {
			others++
		}
	}
	if others > 2*len(events)/33 {
		t.Errorf("the filter may contain %d of %d other ids", others, 2*len(events))
	}
}

func TestBitsOfAnIDAreFrozen(t *testing.T) {
	if got := make(IDFilter, 1000).bitsOf(7, "order-1001"); got != [...]uint64{6580, 2798, 7015, 3233} {
		t.Error(got)
	}
}
