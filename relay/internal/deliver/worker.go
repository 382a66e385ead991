package deliver

import (
	"hash/maphash"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/pluginchain"
	"github.com/omnisales/edgerelay/relay/internal/deliver/sender"
)

// worker has the memory that one goroutine of the workerPool reuses for its attempts.
type worker struct {
	engine      *Engine
	buffers     sender.Buffers
	jitter      maphash.Hash
	chainCall   pluginchain.Call
	chainResult relay.ChainResult
}

// maxKeptBody is the largest buffer for a plugin's output, in bytes, that a worker keeps.
const maxKeptBody = 64 << 10

// deliver attempts a delivery and records the outcome. It returns the delivery that holds the slots, which is another one
// in a batch. If a plugin chain has to wait, it returns nil, and another worker continues.
func (w *worker) deliver(dl *delivery) *delivery {
	if dl.batch != nil {
		return w.deliverBatch(dl)
	}
	o, ready := w.prepare(dl)
	if o == nil {
		return nil
	}
	if ready != nil {
		w.complete(ready, attempt{dl, o})
	}
	if ready == nil || !dl.chainAllowsRequest() {
		dl.lane.endpoint.limits.ReturnPermit(dl.since)
	}
	w.report(o, dl)
	return dl
}

// report ends an attempt and records its outcome.
func (w *worker) report(o *relay.Outcome, dl *delivery) {
	w.observe(o, dl)
	e := w.engine
	e.mu.Lock()
	if o.Error == "" && !o.AcceptedFault && !o.LaterInBatch { // onFailure records the failures
		dl.lane.endpoint.record(dl, o, &attemptResult{sent: true})
	}
	if o.State == relay.Succeeded {
		dl.lane.batching.successes++
		dl.lane.endpoint.countSuccess()
	}
	if dl.lane.isOrdered(dl.orderingGroup) {
		// The next delivery of the ordering key waits for this outcome, whatever it is.
		o.OrderingGroup = dl.orderingGroup
	}
	o.BodyBytes = len(dl.body)
	record, handedOver := dl.end(o), dl.handedOver
	e.mu.Unlock()
	if cap(w.chainResult.Body) > maxKeptBody {
		w.chainResult = relay.ChainResult{}
	}
	switch {
	case !record, e.aborted():
	case handedOver:
		dl.lane.d.partition.RecordLateOutcome(o)
	default:
		dl.lane.d.partition.RecordOutcome(o)
	}
}

// observe passes the result of an attempt to the metrics. A delivery that somebody replayed was not slow, however old
// its event is.
func (w *worker) observe(o *relay.Outcome, dl *delivery) {
	switch m := w.engine.opt.Metrics; {
	case m == nil:
	case o.Error != "":
		m.AttemptFailed(o.Error)
	case o.State == relay.Succeeded && !dl.replayed:
		took := time.Duration(o.StartedAt-dl.dueAt())*time.Millisecond + time.Duration(o.DurationUS)*time.Microsecond
		m.Delivered(max(took, 0))
	}
}
