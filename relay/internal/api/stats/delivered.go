package stats

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/query"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// DeliveredTypes reads from the statistics which event types a webhook has delivered. So all nodes get the same answer,
// also after a restart.
type DeliveredTypes struct {
	Queries   query.Cluster
	Now       func() time.Time
	Retention func() time.Duration

	recent sync.Map // *deliveredAnswer by the webhook's ordinal
}

type deliveredAnswer struct {
	ready chan struct{}
	types []string
}

// answerLasts is how long callers share an answer. It is shorter than the shortest retry schedule, so the last attempt
// of an event knows about the events that were published with it.
const answerLasts = 2 * time.Second

// Of returns the types that a webhook has delivered within the retention. It returns nil if a partition can't be read
// before ctx ends. The result must not be changed.
func (d *DeliveredTypes) Of(ctx context.Context, webhook uint32) []string {
	stored, shared := d.recent.LoadOrStore(webhook, &deliveredAnswer{ready: make(chan struct{})})
	answer := stored.(*deliveredAnswer)
	if !shared {
		go func() {
			answer.types = d.read(webhook)
			close(answer.ready)
			time.AfterFunc(answerLasts, func() { d.recent.Delete(webhook) })
		}()
	}

	select {
	case <-answer.ready:
		return answer.types
	case <-ctx.Done():
		return nil
	}
}

func (d *DeliveredTypes) read(webhook uint32) (types []string) {
	now := d.Now()
	retained := statsRange{since: now.Add(-d.Retention()).UnixMilli(), last: now.UnixMilli(), step: now.UnixMilli()}
	results, err := webhookQuery.Complete(context.Background(), d.Queries, retained.of(webhook))
	if err != nil {
		return nil
	}

	for part := range results.Values {
		for _, counters := range part.Steps {
			for c, n := range counters {
				delivered := c.Kind == partitionstate.CountTypeState && relay.State(c.Arg) == relay.Succeeded && n > 0
				if delivered && !slices.Contains(types, c.Type) {
					types = append(types, c.Type)
				}
			}
		}
	}
	return types
}
