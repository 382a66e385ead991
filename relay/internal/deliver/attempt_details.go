package deliver

import (
	"encoding/json"

	"github.com/omnisales/edgerelay/relay"
)

// keepDetails adds the captured details to the outcome. Details of successful attempts are only kept within the
// webhook's budget, unless the delivery uses another plugin revision than the event (reresolved). Only the details
// record that revision.
func (w *worker) keepDetails(o *relay.Outcome, dl *delivery, sent bool) {
	e, l := w.engine, dl.lane
	if o.State == relay.Succeeded && !dl.reresolved {
		size := w.buffers.DetailsSize()
		if dl.chain.ChainResult != nil {
			size += stepsSize(dl.chain.Steps)
		}
		e.mu.Lock()
		kept := l.detailsBudget.take(size, e.opt.DetailBytesPerSecond, e.opt.Now())
		e.mu.Unlock()
		if !kept {
			return
		}
	}
	o.Details = encodeDetails(w.details(dl, sent))
}

func (w *worker) details(dl *delivery, sent bool) *relay.AttemptDetails {
	v := &relay.AttemptDetails{}
	if sent {
		v = w.buffers.Details()
	}
	if dl.chain.ChainResult != nil {
		v.Plugins, v.Revision = dl.chain.Steps, dl.revision
	}
	return v
}

// stepsSize estimates the size of the steps in the attempt's details, in bytes.
func stepsSize(steps []relay.PluginStep) (size int) {
	for i := range steps {
		size += 128 + len(steps[i].Reason)
		for _, l := range steps[i].Logs {
			size += 32 + len(l.Message)
		}
	}
	return size
}

func encodeDetails(v *relay.AttemptDetails) []byte {
	b, err := json.Marshal(v)
	if err != nil {
		return []byte("{}") // cannot happen: it has only strings and numbers
	}
	return b
}
