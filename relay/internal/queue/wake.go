package queue

// Wake sends a signal on a channel with capacity 1, unless one is waiting there already.
func Wake(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
