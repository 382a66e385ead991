package partitionstate

import (
	"fmt"
	"math"
	"slices"
	"testing"

	"github.com/omnisales/edgerelay/relay"
)

func TestSearchForSeveralWebhooksOrTypesSkipsOtherBlocks(t *testing.T) {
	r := newRig(t)
	rare := map[int]uint32{10: 2, 1500: 3, 2900: 2}
	for i := range 3000 {
		e := r.event(fmt.Sprint("e", i), max(rare[i], 1))
		if rare[i] != 0 {
			e.Event.Type = fmt.Sprint("shop.type", rare[i])
		}
		r.accept(e)
	}

	all := []string{"e2900", "e1500", "e10"}
	for q, want := range map[*Search][]string{
		{AnyWebhook: []uint32{2, 3, 4}}:                   all,
		{TypePrefix: "shop."}:                             all,
		{TypePrefix: "shop.", AnyWebhook: []uint32{1, 3}}: {"e1500"},
		{ID: "e11"}:              {"e11"},
		{AnyWebhook: []uint32{}}: nil,
		{TypePrefix: "sho."}:     nil,
	} {
		q.Tenant = 1
		q.Until = math.MaxInt64
		q.Budget = 1000

		var got []string
		rest, err := q.Run(r.rows, 0, func(e *relay.Event, _ []Delivery) bool {
			got = append(got, e.ID)
			return true
		})
		if err != nil || rest != 0 || !slices.Equal(got, want) {
			t.Errorf("%+v finds %v, with rest %d and error %v", q, got, rest, err)
		}
		if paged := r.found(*q, 1); !slices.Equal(paged, want) {
			t.Errorf("%+v finds %v in pages", q, paged)
		}
	}
}
