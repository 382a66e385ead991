package jobs

import (
	"context"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/query"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// OrderedWebhooks returns the ordered webhooks to which a job would send events with ordering keys. In doubt, it
// includes a webhook.
func (j *Jobs) OrderedWebhooks(ctx context.Context, job *relay.ReplayJob) ([]*relay.Webhook, error) {
	candidates := []uint32{job.Webhook}
	if job.AllWebhooks {
		candidates = webhooksOf(j.registry, job)
	}

	var ordered []*relay.Webhook
	var ordinals []uint32
	for _, ordinal := range candidates {
		if w := j.registry.Webhook(ordinal); w != nil && w.Ordered {
			ordered = append(ordered, w)
			ordinals = append(ordinals, ordinal)
		}
	}
	if len(ordered) == 0 || !j.meta.FormatActive(state.Format12) {
		return ordered, nil
	}

	results, err := keyedQuery.All(ctx, j.events, failuresArgs{job, ordinals})
	if err != nil || len(results.Missing) > 0 {
		return ordered, err
	}

	keyed := map[uint32]bool{}
	for found := range results.Values {
		for _, ordinal := range found {
			keyed[ordinal] = true
		}
	}
	return slices.DeleteFunc(ordered, func(w *relay.Webhook) bool { return !keyed[w.Ordinal] }), nil
}

// keyedQuery returns those of the given webhooks to which a job would send events with ordering keys.
var keyedQuery = query.Define("jobs.keyed", func(s query.Source, args failuresArgs) (found []uint32, err error) {
	for _, webhook := range args.Webhooks {
		job := *args.Job
		job.Webhook = webhook

		keyed, err := wholePart(s, &job).startsWithKeys()
		if err != nil {
			return nil, err
		}
		if keyed {
			found = append(found, webhook)
		}
	}
	return found, nil
})

// keySample is how many events startsWithKeys reads. A publisher that uses ordering keys gives them to most events.
const keySample = 200

// startsWithKeys reports whether one of the first events of the part has an ordering key. Deliveries that wait, also
// for an automatic resend, don't count, because they keep their place. It also returns true if it has stopped searching
// before it found any event.
func (p *part) startsWithKeys() (bool, error) {
	if err := p.fill(); err != nil {
		return false, err
	}

	read := 0
	for _, sequence := range p.pending {
		row, _, err := partitionstate.LoadDeliveryRow(p.p.Reader(), sequence, p.job.Webhook)
		if err != nil {
			return false, err
		}
		if _, waits := slices.BinarySearch(p.waiting, sequence); waits || row.AwaitsResend() {
			continue
		}

		e, err := partitionstate.LoadEvent(p.p.Reader(), sequence)
		if err != nil || e != nil && e.OrderingKey != "" {
			return err == nil, err
		}

		read++
		if read == keySample {
			break
		}
	}
	return read == 0 && !p.complete, nil
}
