package relay

import (
	"maps"
	"slices"
	"testing"
)

func TestAmongReturnsTheEntriesOfASet(t *testing.T) {
	byWebhook := map[uint32]bool{1: true, 3: true, 5: true}
	for _, c := range []struct {
		set  WebhookSet
		want []uint32
	}{
		{WebhookSet{}, nil},
		{AllWebhooks, []uint32{1, 3, 5}},
		{WebhookSet{Ordinals: []uint32{2, 3}}, []uint32{3}},
		{WebhookSet{Ordinals: []uint32{2, 3, 4, 5}}, []uint32{3, 5}},
	} {
		if got := slices.Sorted(maps.Keys(maps.Collect(Among(c.set, byWebhook)))); !slices.Equal(got, c.want) {
			t.Errorf("%+v: %v, want %v", c.set, got, c.want)
		}
	}
}
