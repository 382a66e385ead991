package bench

// KeyLayout gives numbered events their ordering keys. The events at one position of consecutive batches share a key.
// A batch has each key only once, so repeating a batch that was partly refused can't change the order.
type KeyLayout struct {
	Batch   int // events per request
	Updates int // events per key; 0: events have no key
}

// span returns the number of events in the consecutive batches that share keys.
func (k KeyLayout) span() int { return k.Batch * max(k.Updates, 1) }

// Key returns the number of an event's key.
func (k KeyLayout) Key(seq int) int { return seq/k.span()*k.Batch + seq%k.Batch }

// Previous returns the event that has to arrive before seq, if there is one.
func (k KeyLayout) Previous(seq int) (int, bool) {
	return seq - k.Batch, k.Updates > 0 && seq%k.span() >= k.Batch
}
