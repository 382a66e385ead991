package retention

import (
	"cmp"
	"context"

	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// planSteps is the number of steps in which a plan moves a mark over all events of a partition.
const planSteps = 128

// plan says what to delete in the partitions of this node.
type plan []*cut

// cut is the part of a plan for one partition.
type cut struct {
	*footprint
	found  passedOver
	bound  partitionstate.Marks // how far the marks may move
	to     partitionstate.Marks
	passed []chunk // the part of found.finished to delete

	// Estimates for to and passed:
	freed                  int64
	bodiesLeft, restLeft   int64 // bytes that each mark can still free
	oldestBody, oldestRest int64 // when the first event after each mark was accepted
}

// newPlan returns a plan that deletes nothing, and frees only the garbage.
func (k *Keeper) newPlan(ctx context.Context) (p plan, err error) {
	for _, replica := range k.replicas() {
		f, err := measure(replica)
		if err != nil {
			return nil, err
		}

		f.discountCompacted()
		found, err := f.survey(ctx)
		if err != nil {
			return nil, err
		}

		c := &cut{footprint: f, found: found, to: f.status.Deleted()}
		c.bound = partitionstate.Marks{Details: f.status.LastAttempt + 1, Bodies: f.status.Cursor, Events: f.status.Cursor}
		c.estimate()
		p = append(p, c)
	}
	return p, nil
}

// keepRecent keeps the ids of the events since a time in unix ms. If these events take more than maxBytes, it keeps the
// same share of them in each partition.
func (p plan) keepRecent(since, maxBytes int64) {
	var all int64
	for _, c := range p {
		cursor := c.status.Cursor
		first, err := partitionstate.FirstAcceptedSince(c.Raft().View(), since, cursor)
		c.err = cmp.Or(c.err, err)
		c.bound.Events = max(first, c.to.Events+1) - 1
		all += c.bodyBytes(c.bound.Events, cursor) + c.restBytes(c.bound.Events, cursor)
	}

	for _, c := range p {
		c.bound.Events = c.status.Cursor - proportion(c.status.Cursor-c.bound.Events, maxBytes, all)
		c.estimate()
	}
}

// keepAll makes the plan delete nothing in this partition.
func (c *cut) keepAll() {
	c.bound = c.to
	c.found.finished = nil
	c.estimate()
}

// takeEvents extends the plan until it frees the wanted bytes, and reports whether that was possible.
func (p plan) takeEvents(wanted int64) bool {
	p.takePassed(wanted - p.freed())
	for p.freed() < wanted {
		if !p.takeOldest() {
			return false
		}
	}
	return true
}

// err returns the first error of an estimate.
func (p plan) err() (err error) {
	for _, c := range p {
		err = cmp.Or(err, c.err)
	}
	return err
}

func (c *cut) estimate() {
	bodiesPassedOver := c.bodyBytes(c.to.Events, min(c.reclaimed.Bodies, c.bound.Events))

	c.freed = c.gain(c.to) + c.found.bytesOf(c.found.deleted+total(c.passed))
	c.bodiesLeft = c.bodyBytes(c.to.Bodies, c.bound.Bodies)
	c.restLeft = c.restBytes(c.to.Events, c.bound.Events) + bodiesPassedOver
	c.oldestBody = c.acceptedAfter(c.to.Bodies)
	c.oldestRest = c.acceptedAfter(c.to.Events)
}

func (c *cut) acceptedAfter(sequence uint64) int64 {
	at, _, err := partitionstate.AcceptedAfter(c.Raft().View(), sequence)
	c.err = cmp.Or(c.err, err)
	return at
}

func (p plan) freed() (sum int64) {
	for _, c := range p {
		sum += c.freed
	}
	return sum
}

// freedInOrder is freed without the scattered rows, which may have to wait for more garbage.
func (p plan) freedInOrder() (sum int64) {
	for _, c := range p {
		sum += c.freed - c.scatteredBytes(c.garbageIDs(c.to.Events))
	}
	return sum
}

// takeDetails takes the same share of each partition's details.
func (p plan) takeDetails(wanted int64) {
	var all int64
	for _, c := range p {
		all += c.bytes(partitionstate.DetailsSpans(c.to.Details, c.bound.Details)...)
	}
	for _, c := range p {
		c.to.Details += proportion(c.bound.Details-c.to.Details, wanted, all)
		c.estimate()
	}
}

// takePassed takes the same share of each partition's events that were passed over and have finished since.
func (p plan) takePassed(wanted int64) {
	var all int64
	for _, c := range p {
		all += c.found.bytesOf(total(c.found.finished))
	}
	for _, c := range p {
		c.passed = firstChunks(c.found.finished, wanted, all)
		c.estimate()
	}
}

// takeOldest moves one mark by a step, and reports whether there was one to move.
func (p plan) takeOldest() bool {
	var bodies, rest int64
	var withBody, withRest *cut
	for _, c := range p {
		bodies += c.bodiesLeft
		rest += c.restLeft
		if c.to.Bodies < c.bound.Bodies && (withBody == nil || c.oldestBody < withBody.oldestBody) {
			withBody = c
		}
		if c.to.Events < c.bound.Events && (withRest == nil || c.oldestRest < withRest.oldestRest) {
			withRest = c
		}
	}

	switch {
	case withBody != nil && (bodies > rest || withRest == nil):
		c := withBody
		c.to.Bodies = nextStep(c.to.Bodies, c.status.Deleted().Bodies, c.bound.Bodies)
		c.estimate()
	case withRest != nil:
		c := withRest
		c.to.Events = nextStep(c.to.Events, c.status.Deleted().Events, c.bound.Events)
		c.to.Bodies = max(c.to.Bodies, c.to.Events)
		c.estimate()
	default:
		return false
	}
	return true
}

// nextStep returns the next position of a mark that was at start before the plan.
func nextStep(mark, start, bound uint64) uint64 { return min(mark+(bound-start)/planSteps+1, bound) }

// proportion returns how many of n items to delete to free the wanted bytes, if all of them take the given bytes.
func proportion(n uint64, wanted, bytes int64) uint64 {
	switch {
	case wanted <= 0:
		return 0
	case wanted >= bytes:
		return n
	}
	return min(n, uint64(float64(n)*float64(wanted)/float64(bytes))+1)
}

// firstChunks is proportion for the events that some chunks count.
func firstChunks(chunks []chunk, wanted, bytes int64) []chunk {
	left := int(proportion(total(chunks), wanted, bytes))
	for i, c := range chunks {
		if left <= 0 {
			return chunks[:i]
		}
		left -= c.count
	}
	return chunks
}

func total(chunks []chunk) (count uint64) {
	for _, c := range chunks {
		count += uint64(c.count)
	}
	return count
}
