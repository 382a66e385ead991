package query_test

import (
	"fmt"
	"math"
	"reflect"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/relay/internal/api/webtest"
	"github.com/omnisales/edgerelay/relay/internal/query"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

func TestValuesArriveUnchanged(t *testing.T) {
	type values struct {
		Searches []partitionstate.Search
		Events   []*relay.Event
		Attempt  relay.Attempt
		Counters partitionstate.Counters
	}
	want := values{
		Searches: []partitionstate.Search{{Until: math.MaxInt64}, {AnyWebhook: []uint32{}}}, // all events, and none
		Events:   []*relay.Event{nil, {}, {Data: []byte("{}"), Trace: &relay.TraceContext{TraceID: [16]byte{1}}}},
		Attempt:  relay.Attempt{Error: "caf\xe9", LogIndex: math.MaxUint64, State: relay.Dead},
		Counters: partitionstate.Counters{{Kind: 1, Type: "order.created"}: -1},
	}

	encoded, err := query.Encode(want)
	if err != nil {
		t.Fatal(err)
	}
	if got, err := query.Decode[values](encoded); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v", got, err)
	}
}

func TestFieldThatWouldNotArriveIsRefused(t *testing.T) {
	defer func() {
		if cause := fmt.Sprint(recover()); !strings.Contains(cause, "SucceededAt") {
			t.Errorf("Define ended with %s", cause)
		}
	}()
	query.Define("test.lossy", func(query.Source, int) (map[int][]*concern.Streaks, error) { return nil, nil })
}

var loads int

var megabytes = query.DefineLoader("test.megabytes", func(_ query.Source, key int) (int, int, error) {
	loads++
	return key, 1 << 20, nil
})

func TestLargeValuesAreLoadedInOrderAndNotFarAhead(t *testing.T) {
	var keys []query.Key[int]
	for i := range 100 {
		keys = append(keys, query.Key[int]{Partition: i * i % 3, Key: i})
	}
	var partition struct{ state.Reader }
	loads = 0

	err := megabytes.Load(t.Context(), webtest.Readers{partition, partition}, keys, func(i, value int) (bool, error) {
		if value != i || loads > i+16 {
			t.Errorf("value %d is %d, after %d loads", i, value, loads)
		}
		return true, nil
	})
	if err != nil || loads != len(keys) {
		t.Errorf("%d loads: %v", loads, err)
	}

	if err := megabytes.Load(t.Context(), webtest.Readers{partition, nil}, keys, nil); err != query.ErrIncomplete {
		t.Errorf("without a partition: %v", err)
	}
}
