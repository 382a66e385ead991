package web

import "testing"

func TestFullWaitingRoomEvictsTheOldest(t *testing.T) {
	evicted := ""
	seats := map[string]*Seat{}
	room := WaitingRoom{Limit: 10}
	for _, name := range []string{"a", "b", "c", "d", "e"} {
		seats[name] = &Seat{Evict: func() { evicted += name }}
		room.Use(seats[name], 2)
	}

	room.Renew(seats["a"])
	room.Leave(seats["b"])
	room.Use(seats["e"], 7)

	if evicted != "cd" {
		t.Errorf("evicted %q", evicted)
	}
}
