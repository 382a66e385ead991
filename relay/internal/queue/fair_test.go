package queue

import (
	"fmt"
	"testing"
)

func TestTenantsTakeTurns(t *testing.T) {
	var q Fair[uint32, int]
	for item := range 4 {
		q.Push(1, item)
	}
	q.Push(2, 10)
	got := ""
	for range 8 {
		item := q.Pop()
		got += fmt.Sprintf(" %d", item)
		q.Push(uint32(1+item/10), item)
	}
	if want := " 0 10 1 10 2 10 3 10"; got != want {
		t.Errorf("turns%s, want%s", got, want)
	}
	for q.Tenants() > 0 {
		q.Pop()
	}
	if len(q.byTenant) > 0 {
		t.Errorf("an empty queue has %d tenants", len(q.byTenant))
	}
}

// Tenants get equal parts of the cost, whether their items are larger than a turn or smaller.
func TestTurnsAreMeasuredByCost(t *testing.T) {
	q := Fair[uint32, int]{Turn: 10, Cost: func(item int) int { return item }}
	costs := []int{1, 7, 35}
	for tenant, cost := range costs {
		for range 3500 / cost {
			q.Push(uint32(tenant), cost)
		}
	}
	taken := map[int]int{}
	for q.Tenants() == len(costs) {
		if cost := q.Next(); cost != q.Pop() {
			t.Fatal("Pop returned another item than Next")
		} else {
			taken[cost] += cost
		}
	}
	for _, cost := range costs {
		if taken[cost] < 3400 {
			t.Errorf("items that cost %d used %d of 3500", cost, taken[cost])
		}
	}
}

// A tenant that always has one item pays for it, too.
func TestSingleItemsAreNotFree(t *testing.T) {
	q := Fair[uint32, int]{Turn: 10, Cost: func(item int) int { return item }}
	taken := map[int]int{}
	for range 1000 {
		if q.byTenant[0] == nil {
			q.Push(0, 40)
		}
		for q.Tenants() < 2 || q.byTenant[1].items.Len() < 9 {
			q.Push(1, 1)
		}
		cost := q.Pop()
		taken[cost] += cost
	}
	if ratio := float64(taken[40]) / float64(taken[1]); ratio > 1.5 {
		t.Errorf("a tenant with one large item at a time got %.1f times as much as one with small ones", ratio)
	}
}
