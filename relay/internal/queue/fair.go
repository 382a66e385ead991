package queue

import "iter"

// Fair is a queue in which tenants take turns. A tenant is passed over until its turns have paid for its next item. So
// tenants with many or expensive items delay others no more than those with few or cheap ones. The zero value is an empty
// queue in which all items cost the same. K identifies a tenant, or another owner that takes turns.
type Fair[K comparable, T any] struct {
	Turn int         // what a turn pays for; the default is 1
	Cost func(T) int // what a tenant pays for an item; the default is 1

	byTenant map[K]*tenantItems[K, T]
	turns    Ring[*tenantItems[K, T]] // tenants with items, the next one first
	items    int
	spare    *tenantItems[K, T] // the last one that became empty; saves allocations while the queue is short
}

type tenantItems[K comparable, T any] struct {
	tenant K
	items  Ring[T]
	credit int // what its turns have paid and no item has cost yet
}

// Tenants returns the number of tenants that have items.
func (f *Fair[K, T]) Tenants() int { return f.turns.Len() }

// Len returns the number of items.
func (f *Fair[K, T]) Len() int { return f.items }

// Of returns the items of a tenant, the next one first. The queue must not change in the meantime, except by Push.
func (f *Fair[K, T]) Of(tenant K) iter.Seq[T] {
	return func(yield func(T) bool) {
		t := f.byTenant[tenant]
		for i := 0; t != nil && i < t.items.Len() && yield(t.items.At(i)); i++ {
		}
	}
}

// Push adds an item behind the tenant's other items. A tenant without other items has its first turn at once.
func (f *Fair[K, T]) Push(tenant K, item T) {
	f.itemsOf(tenant).Push(item)
	f.items++
}

// PushFront is like Push, but adds the item before the tenant's other items.
func (f *Fair[K, T]) PushFront(tenant K, item T) {
	f.itemsOf(tenant).PushFront(item)
	f.items++
}

// itemsOf returns a tenant's items, to which the caller must add one.
func (f *Fair[K, T]) itemsOf(tenant K) *Ring[T] {
	t := f.byTenant[tenant]
	if t == nil {
		if f.byTenant == nil {
			f.byTenant = map[K]*tenantItems[K, T]{}
		}

		t = f.spare
		f.spare = nil
		if t == nil {
			t = &tenantItems[K, T]{}
		}
		t.tenant = tenant
		t.credit = max(1, f.Turn)
		f.byTenant[tenant] = t
		f.turns.Push(t)
	}
	return &t.items
}

func (f *Fair[K, T]) costOf(item T) int {
	if f.Cost == nil {
		return 1
	}
	return f.Cost(item)
}

// Next returns the next item. The queue must not be empty.
func (f *Fair[K, T]) Next() T {
	for {
		t := f.turns.At(0)
		if item := t.items.At(0); f.costOf(item) <= t.credit {
			return item
		}
		t.credit += max(1, f.Turn)
		f.turns.Push(f.turns.Pop())
	}
}

// Pop removes and returns the next item. The queue must not be empty.
func (f *Fair[K, T]) Pop() T {
	item := f.Next()
	t := f.turns.At(0)
	t.items.Pop()
	f.items--
	t.credit -= f.costOf(item)
	if t.items.Len() == 0 {
		f.turns.Pop()
		delete(f.byTenant, t.tenant)
		f.spare = t
	}
	return item
}
