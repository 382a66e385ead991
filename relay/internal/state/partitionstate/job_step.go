package partitionstate

import (
	"encoding/binary"

	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay"
)

// JobStep is a step of AdvanceJob whose deliveries join the waiting ones of their ordering key, and which can also end
// deliveries.
type JobStep struct {
	AdvanceJob
	Repeats  []JobDelivery // delivered events that must follow older ones
	Replaced []Replacement // those of the queued deliveries that are superseded at once
	Skips    []uint64      // the events whose waiting delivery to Webhook is skipped, ascending
	By       string        // who skips them
	DelayMS  int64         // of Webhook; no delivery is due sooner after its event's acceptance
}

// Replacement names the event that is sent in the place of a delivery.
type Replacement struct {
	DeliveryKey
	EventID string
}

// Encode writes the command.
func (s *JobStep) Encode() []byte {
	b := codec.AppendUints(nil, uint64(len(s.Repeats)))
	for _, d := range s.Repeats {
		b = codec.AppendUints(b, uint64(d.Webhook), uint64(d.Revision), d.Sequence)
	}

	b = codec.AppendUints(b, uint64(len(s.Replaced)))
	for _, r := range s.Replaced {
		b = codec.AppendBytes(codec.AppendUints(b, r.Sequence, uint64(r.Webhook)), r.EventID)
	}

	b = codec.AppendBytes(appendSequences(b, s.Skips), s.By)
	b = binary.AppendVarint(b, s.DelayMS)
	return s.encodeAs(kindJobStep, b)
}

func readJobStep(d *codec.Reader) *JobStep {
	c := &JobStep{}
	for range d.Count() {
		c.Repeats = append(c.Repeats, JobDelivery{d.Uint32(), d.Uint32(), d.Uint()})
	}
	for range d.Count() {
		c.Replaced = append(c.Replaced, Replacement{DeliveryKey{d.Uint(), d.Uint32()}, d.String()})
	}

	c.Skips = readSequences(d)
	c.By = d.String()
	c.DelayMS = d.Sint()
	c.AdvanceJob = *readAdvanceJob(d)
	return c
}

func (a *applier) jobStep(c *JobStep) {
	a.inOrder = true
	a.delayMS = c.DelayMS
	a.advanceJobBy(c)
}

// endDeliveries ends the replaced and the skipped deliveries of a step, and returns how many it has skipped.
func (a *applier) endDeliveries(c *JobStep) (skipped int) {
	ends := finalOutcomes{}
	for _, r := range c.Replaced {
		if w, ok := a.waitingDelivery(r.DeliveryKey); ok && w.row.Job == c.Job {
			a.supersede(w, r.EventID, &ends)
		}
	}

	for _, sequence := range c.Skips {
		key := DeliveryKey{sequence, c.Webhook}
		w, ok := a.waitingDelivery(key)
		if !ok {
			continue
		}

		skipped++
		if w.row.State != relay.Pending && a.lastEnd(key) == relay.Succeeded {
			a.restore(w, relay.Succeeded) // only its resend is skipped
		} else {
			a.skip(w, c.By, &ends)
		}
	}

	a.writeFinalOutcomes(ends)
	return skipped
}

func (a *applier) supersede(w waiting, byEvent string, ends *finalOutcomes) {
	o := a.stopWaiting(w, relay.Superseded)
	o.SupersededBy = byEvent
	if w.row.Failure != 0 {
		a.setFailure(o.Webhook, w.row.Failure, func(f *relay.Failure) { f.State = relay.Succeeded })
	}
	a.recordEnd(w, o, Drop{}, ends)
}
