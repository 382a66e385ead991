package deliver

import (
	"encoding/binary"
	"fmt"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// dataReads records the events whose data a dispatcher reads.
type dataReads struct {
	partitionstate.Leader

	mu        sync.Mutex
	sequences []uint64
}

func (d *dataReads) Reader() state.Reader { return dataReader{d.Leader.Reader(), d} }

type dataReader struct {
	state.Reader
	reads *dataReads
}

func (r dataReader) Scan(lower, upper []byte, reverse bool, fn func(key, value []byte) bool) error {
	if lower[0] == partitionstate.Layout.Bulk {
		r.reads.mu.Lock()
		r.reads.sequences = append(r.reads.sequences, binary.BigEndian.Uint64(lower[1:]))
		r.reads.mu.Unlock()
	}
	return r.Reader.Scan(lower, upper, reverse, fn)
}

func TestWaitingKeysAreReadOldestFirstAfterARestart(t *testing.T) {
	const keys = 20
	s := newTestNode(t)

	var back atomic.Bool
	var delivered atomic.Int32
	rc := newReceiver(t, func(w http.ResponseWriter, _ *http.Request, _ []byte, _ int) {
		if back.Load() {
			delivered.Add(1)
		} else {
			w.WriteHeader(http.StatusConflict)
		}
	})
	webhook := s.subscribe(rc.URL, func(webhook *relay.Webhook) {
		webhook.Ordered = true
		webhook.Retry = relay.Retry{InitialDelayMS: 60_000, MaxDelayMS: 60_000, Multiplier: 1}
	})
	for key := range keys {
		s.keyed(webhook, 0, 1, fmt.Sprint("key-", key))
		s.awaitState(fmt.Sprint("evt_", s.published.Load()), relay.Retrying)
	}

	s.Close(t)
	back.Store(true)
	s.clockOffset.Add(int64(2 * time.Minute))
	reads := &dataReads{}
	s.wrapPartition = func(partition partitionstate.Leader) partitionstate.Leader {
		reads.Leader = partition
		return reads
	}
	s.open()
	s.eventually(func() bool { return delivered.Load() == keys })

	reads.mu.Lock()
	defer reads.mu.Unlock()

	// The retry timers read some of the events too, in between.
	var ascending uint64
	for _, sequence := range reads.sequences {
		if sequence == ascending+1 {
			ascending++
		}
	}
	if ascending != keys {
		t.Errorf("the data was read in the order %v", reads.sequences)
	}
}
