package partitionstate

import (
	"math"

	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// Dismiss marks failures as needing no attention. They stay failures, and the statistics don't change. The mark ends
// when the delivery is sent again.
type Dismiss struct {
	Stamp      int64
	Deliveries []DeliveryKey
}

// DeliveryKey identifies a delivery in a partition.
type DeliveryKey struct {
	Sequence uint64
	Webhook  uint32
}

// Encode writes the command.
func (d *Dismiss) Encode() []byte {
	b := state.StampedCommand(kindDismiss, d.Stamp, 4+8*len(d.Deliveries))
	return appendDeliveryKeys(b, d.Deliveries)
}

func readDismiss(d *codec.Reader) *Dismiss {
	return &Dismiss{Stamp: d.Sint(), Deliveries: readDeliveryKeys(d)}
}

func appendDeliveryKeys(b []byte, keys []DeliveryKey) []byte {
	b = codec.AppendUints(b, uint64(len(keys)))
	for _, key := range keys {
		b = codec.AppendUints(b, key.Sequence, uint64(key.Webhook))
	}
	return b
}

func readDeliveryKeys(d *codec.Reader) []DeliveryKey {
	keys := make([]DeliveryKey, d.Count())
	for i := range keys {
		keys[i] = DeliveryKey{d.Uint(), d.Uint32()}
	}
	return keys
}

func (a *applier) dismiss(c *Dismiss) {
	a.advance(c.Stamp)

	for _, key := range c.Deliveries {
		a.dismissOne(key)
	}
}

func (a *applier) dismissOne(key DeliveryKey) {
	a.cancelResend(key.Sequence, key.Webhook)
	row, _ := a.deliveryRow(key.Sequence, key.Webhook)
	if !row.openFailure() {
		return
	}

	row.Dismissed = true
	a.set(keyDelivery(key.Sequence, key.Webhook), row.encode())
	a.setFailure(key.Webhook, row.Failure, func(f *relay.Failure) {
		f.Dismissed = true
		f.Outage = false
		a.countFailed(key.Webhook, f.Error, -1)
	})
}

// openFailure reports whether the delivery counts among its webhook's failed deliveries.
func (d *DeliveryRow) openFailure() bool { return d.State == relay.Dead && !d.Dismissed }

// OpenFailures returns the open failures of some webhooks that match. The webhooks must be ascending.
func OpenFailures(r state.Reader, webhooks []uint32, match func(*relay.Failure) bool) ([]DeliveryKey, error) {
	var found []DeliveryKey
	err := failuresOf(r, webhooks, math.MaxUint64, func(f *relay.Failure) bool {
		if f.Open() && match(f) {
			found = append(found, DeliveryKey{f.Sequence, f.Webhook})
		}
		return true
	})
	return found, err
}
