package partitionstate

import (
	"encoding/hex"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// evictThrough deletes finished events and their attempts.
func (r *rig) evictThrough(sequence uint64) {
	logs, below, err := EvictableAttempts(r.rows, sequence)
	if err != nil {
		r.t.Fatal(err)
	}
	r.apply((&Evict{Through: sequence, Details: below, Attempts: below, Logs: logs}).Encode())
}

// deliverHourly accepts and delivers one event an hour. The deliveries of some sequences end differently.
func (r *rig) deliverHourly(events uint64, except map[uint64]relay.State) {
	for sequence := uint64(1); sequence <= events; sequence++ {
		end, ok := except[sequence]
		if !ok {
			end = relay.Succeeded
		}

		r.stamp += hourMS
		r.accept(r.event(fmt.Sprint("evt_", sequence), 7, 8))
		o := r.outcome(sequence, 7, end, 1)
		o.Details = []byte{1}
		r.record(sequence, o, r.outcome(sequence, 8, relay.Succeeded, 1))
	}
}

func TestEvictedEventsLeaveOnlyStatistics(t *testing.T) {
	r := newRig(t)
	r.deliverHourly(100, map[uint64]relay.State{3: relay.Dead, 5: relay.Retrying})
	r.evictThrough(100)
	if r.delivery(3, 7).State != relay.Dead || r.delivery(5, 7).State != relay.Retrying {
		t.Fatal("a failed or pending delivery has changed")
	}

	resend := &Resend{Stamp: r.stamp, Webhook: 7, Revision: 1, Sequences: []uint64{2, 3}}
	if n := len(r.apply(resend.Encode()).Resent); n != 1 {
		t.Fatalf("%d events were resent, want the failed one", n)
	}
	r.record(100, withRow(r.outcome(3, 7, relay.Succeeded, 1)), withRow(r.outcome(5, 7, relay.Succeeded, 2)))
	r.evictThrough(100)

	for _, key := range r.rows.Keys {
		if !slices.Contains([]byte{tableStatus, tableHour, tableStats}, key[0]) {
			t.Errorf("the row %q is left", key)
		}
	}
}

func TestReadersContinueAfterEvictedEvents(t *testing.T) {
	r := newRig(t)
	r.deliverHourly(40, map[uint64]relay.State{3: relay.Dead})
	r.evictThrough(38)
	r.apply((&Evict{Bodies: 39}).Encode())

	status := r.status()
	all := func(uint32) bool { return true }
	records, _, err := ReadFeed(r.rows, FeedPosition{}, status.FeedEnd(), 100, FeedFilter{Tenant: all, Webhook: all})
	var ids []string
	for _, record := range records {
		ids = append(ids, record.Event.ID)
	}
	if got := strings.Join(ids, " "); err != nil || got != "evt_3 evt_39 evt_39 evt_39 evt_40 evt_40 evt_40" {
		t.Errorf("the feed has %s, %v", got, err)
	}

	want := Reach{DataSince: r.stamp, IDsSince: r.stamp - hourMS, Shortened: true}
	horizons, err := LoadHorizons(r.rows)
	horizons.Add(Horizons{}) // an empty partition
	if got := horizons.Reach(); err != nil || got != want {
		t.Errorf("the reach is %+v, want %+v: %v", got, want, err)
	}
	if at, _, err := OldestRetained(r.rows); err != nil || at != rigStart+3*hourMS {
		t.Errorf("plugins are kept since %d, want since the failed event: %v", at, err)
	}
	if again := r.accept(r.event("evt_38"), r.event("evt_39")).Accepted; again[0].Duplicate || !again[1].Duplicate {
		t.Errorf("a deleted and a stored id: %+v", again)
	}
}

func TestEvictDoesNotPassTheCursor(t *testing.T) {
	r := newRig(t)
	r.accept(r.event("in flight", 7))
	r.evictThrough(1)

	if e, err := LoadEvent(r.rows, 1); err != nil || e == nil || e.Data == nil {
		t.Errorf("%+v, %v", e, err)
	}
}

func TestFormatOfEviction(t *testing.T) {
	evict := &Evict{Stamp: 1, Details: 2, Bodies: 3, After: 4, Through: 5, Attempts: 6, Logs: []uint64{7, 9}}
	for want, encoded := range map[string][]byte{
		"0105020203040506020702": evict.Encode(),
		"010400000000000002":     (&Expire{ReplaysBefore: 1}).Encode(),
		"0000000000000000000104": (&Status{EvictedThrough: 1, NewestEvicted: 2}).encode(),
	} {
		if got := hex.EncodeToString(encoded); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}

	d := codec.NewReader(evict.Encode()[2:])
	if back := readEvict(&d); !reflect.DeepEqual(back, evict) {
		t.Errorf("decoded %+v", back)
	}
	if _, needs, err := Check(evict.Encode(), state.Format8); err != nil || needs.Format != state.Format9 {
		t.Errorf("it needs %+v, %v", needs, err)
	}
}
