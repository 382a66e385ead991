package relay

// Uncounted says why a failed attempt doesn't use up one of its delivery's attempts.
type Uncounted uint8

// The values of Uncounted.
const (
	Counted            Uncounted = iota
	UncountedProbe               // the circuit breaker was open
	UncountedBatch               // the event is sent in a smaller batch next
	UncountedNodeFault           // a node has caused the failure
	UncountedLogin               // the webhook waits for a new login, or for the cluster to finish a refresh
	UncountedTooFast             // the receiver accepts events, but has asked to slow down
)

// ForReceiver reports whether the attempt also says nothing about the receiver's health.
func (u Uncounted) ForReceiver() bool { return u == UncountedNodeFault || u == UncountedLogin }

// SetUncounted records the effects of a reason. The reason itself is not stored.
func (o *Outcome) SetUncounted(reason Uncounted) {
	o.UncountedForDelivery = reason != Counted
	o.UncountedForReceiver = reason.ForReceiver()
}
