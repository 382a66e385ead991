package retention

import (
	"cmp"
	"context"
	"errors"

	"github.com/omnisales/edgerelay/relay/internal/state"
)

// planSteps is the number of steps in which a plan moves a mark over all events of a partition.
const planSteps = 128

// plan says what to delete in the partitions of this node.
type plan []*cut

// cut is the part of a plan for one partition.
type cut struct {
	*footprint
	to     state.Marks
	passed []chunk // have finished events before the present mark

	// Estimates for the marks in to:
	freed                  int64
	bodiesLeft, restLeft   int64 // bytes up to the cursor
	oldestBody, oldestRest int64 // when the first event after each mark was accepted
}

// newPlan returns a plan that deletes nothing, and frees only the garbage.
func (k *Keeper) newPlan() (p plan, err error) {
	for _, replica := range k.replicas() {
		f, err := measure(replica)
		if err != nil {
			return nil, err
		}

		f.discountCompacted()
		c := &cut{footprint: f, to: f.status.Deleted()}
		c.estimate()
		p = append(p, c)
	}
	return p, nil
}

// take extends the plan until it frees the wanted bytes. If enough is false, it deletes all that it may, and frees
// less. It deletes whole events only if whole is set.
func (p plan) take(ctx context.Context, wanted int64, whole bool) (enough bool, err error) {
	p.takeDetails(wanted - p.freed())
	if whole {
		freed, err := p.takePassed(ctx, wanted-p.freed())
		if err != nil {
			return false, err
		}
		wanted -= freed
	}

	enough = true
	for enough && p.freed() < wanted {
		enough = p.takeOldest(whole)
	}

	for _, c := range p {
		err = errors.Join(err, c.err)
	}
	return enough, err
}

func (c *cut) estimate() {
	c.freed = c.gain(c.to)
	c.bodiesLeft = c.bodyBytes(c.to.Bodies, c.status.Cursor)
	c.restLeft = c.restBytes(c.to.Events, c.status.Cursor)
	c.oldestBody = c.acceptedAfter(c.to.Bodies)
	c.oldestRest = c.acceptedAfter(c.to.Events)
}

func (c *cut) acceptedAfter(sequence uint64) int64 {
	at, _, err := state.AcceptedAfter(c.Raft().View(), sequence)
	c.err = cmp.Or(c.err, err)
	return at
}

func (p plan) freed() (sum int64) {
	for _, c := range p {
		sum += c.freed
	}
	return sum
}

// takeDetails takes the same share of each partition's details.
func (p plan) takeDetails(wanted int64) {
	var all int64
	for _, c := range p {
		all += c.bytes(state.DetailsSpan(c.to.Details, c.status.LastAttempt+1))
	}
	for _, c := range p {
		c.to.Details += proportion(c.status.LastAttempt+1-c.to.Details, wanted, all)
		c.estimate()
	}
}

// takePassed takes the same share of each partition's events that were passed over and have finished since.
func (p plan) takePassed(ctx context.Context, wanted int64) (freed int64, err error) {
	if wanted <= 0 {
		return 0, nil
	}

	var all int64
	for _, c := range p {
		passed, err := c.survey(ctx)
		if err != nil {
			return 0, err
		}
		c.passed = passed.finished
		all += share(passed.bytes, total(passed.finished), passed.stored)
	}

	for _, c := range p {
		c.passed = firstChunks(c.passed, wanted, all)
	}
	return min(wanted, all), nil
}

// takeOldest moves one mark by a step, and reports whether there was one to move.
func (p plan) takeOldest(whole bool) bool {
	var bodies, rest int64
	var withBody, withRest *cut
	for _, c := range p {
		bodies += c.bodiesLeft
		rest += c.restLeft
		if c.to.Bodies < c.status.Cursor && (withBody == nil || c.oldestBody < withBody.oldestBody) {
			withBody = c
		}
		if c.to.Events < c.status.Cursor && (withRest == nil || c.oldestRest < withRest.oldestRest) {
			withRest = c
		}
	}

	switch {
	case withBody != nil && (bodies > rest || !whole):
		c := withBody
		c.to.Bodies = c.step(c.to.Bodies, c.status.Deleted().Bodies)
		c.estimate()
	case withRest != nil && whole:
		c := withRest
		c.to.Events = c.step(c.to.Events, c.status.Deleted().Events)
		c.to.Bodies = max(c.to.Bodies, c.to.Events)
		c.estimate()
	default:
		return false
	}
	return true
}

// step returns the next position of a mark that was at start before the plan.
func (c *cut) step(mark, start uint64) uint64 {
	return min(mark+(c.status.Cursor-start)/planSteps+1, c.status.Cursor)
}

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
