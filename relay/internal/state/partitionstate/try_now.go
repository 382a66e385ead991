package partitionstate

import (
	"slices"

	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// TryNow makes retries of a webhook due now, and tells the dispatcher to stop leaving the receiver alone. All commands
// of one request have the same Stamp.
//
// Each delivery gets one attempt back. Otherwise a few clicks during an outage would use up a schedule of days.
type TryNow struct {
	Stamp     int64
	Webhook   uint32
	Sequences []uint64 // ascending; may be empty
}

// Encode writes the command.
func (t *TryNow) Encode() []byte {
	b := state.StampedCommand(kindTryNow, t.Stamp, 16+3*len(t.Sequences))
	return appendSequences(codec.AppendUints(b, uint64(t.Webhook)), t.Sequences)
}

func readTryNow(d *codec.Reader) *TryNow {
	return &TryNow{Stamp: d.Sint(), Webhook: d.Uint32(), Sequences: readSequences(d)}
}

func (a *applier) tryNow(c *TryNow) {
	stamp := a.advance(c.Stamp)
	a.result.TryNow = c

	for _, sequence := range c.Sequences {
		row, _ := a.deliveryRow(sequence, c.Webhook)
		if row.State != relay.Retrying || row.Due <= stamp {
			continue
		}

		a.deleteDeliveryRow(sequence, c.Webhook)
		row.Due = stamp
		row.Attempts = max(0, row.Attempts-1)
		a.writeDeliveryRow(sequence, c.Webhook, row)
	}
}

// RetriesAfter returns the events whose delivery to a webhook is due after a time (unix ms), ascending. It reads the
// timers of all webhooks, because an index would cost every retry another row.
func RetriesAfter(r state.Reader, webhook uint32, after int64) (sequences []uint64, err error) {
	for k := range state.Scan(r, keyTimer(after+1, 0, 0), []byte{tableTimer + 1}, false, &err) {
		if be32(k[17:]) == webhook {
			sequences = append(sequences, be64(k[9:]))
		}
	}

	slices.Sort(sequences)
	return sequences, err
}

// ScheduledRetries is RetriesAfter for several webhooks. It returns only deliveries that have used up an attempt, and
// whose event was accepted after the time that acceptedAfter has for their webhook.
func ScheduledRetries(r state.Reader, acceptedAfter map[uint32]int64, after int64) (_ map[uint32][]uint64, err error) {
	byWebhook := map[uint32][]uint64{}
	for k := range state.Scan(r, keyTimer(after+1, 0, 0), []byte{tableTimer + 1}, false, &err) {
		sequence := be64(k[9:])
		webhook := be32(k[17:])
		oldest, wanted := acceptedAfter[webhook]
		if !wanted {
			continue
		}

		row, _, err := LoadDeliveryRow(r, sequence, webhook)
		if err != nil {
			return nil, err
		}
		if row.Attempts > 0 && row.Accepted > oldest {
			byWebhook[webhook] = append(byWebhook[webhook], sequence)
		}
	}

	for _, sequences := range byWebhook {
		slices.Sort(sequences)
	}
	return byWebhook, err
}
