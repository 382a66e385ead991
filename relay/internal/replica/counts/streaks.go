package counts

import (
	"maps"
	"sync"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
)

// streakCounter knows what has gone wrong for the webhooks of a partition since their last success. Every replica
// derives that from the log entries.
type streakCounter struct {
	mu        sync.Mutex
	streaks   map[uint32]concern.Streaks // only webhooks with errors
	succeeded map[uint32]int64           // see concern.Streaks.SucceededAt; a missing one has not been read from the log
}

func (c *streakCounter) reset() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.streaks = map[uint32]concern.Streaks{}
	c.succeeded = map[uint32]int64{}
}

// addStored adds the streaks that the attempt log had at the reset, except those that a success has ended since.
func (c *streakCounter) addStored(stored map[uint32]concern.Streaks, webhooks *registry.Registry) {
	c.mu.Lock()
	defer c.mu.Unlock()

	for webhook, earlier := range stored {
		w := webhooks.Webhook(webhook)
		if c.succeeded[webhook] > earlier.SucceededAt || w == nil {
			continue
		}

		c.succeeded[webhook] = earlier.SucceededAt
		s := c.streaks[webhook]
		s.Attempts.Add(earlier.Attempts)
		if earlier.Filter.Last/1000 > w.UpdatedAt {
			earlier.Filter.Version = w.Version
			s.Filter.Add(earlier.Filter)
		}
		c.put(webhook, s)
	}
}

// maxStreakRows limits the attempts that readStreaks reads. The items of the newest batch count once.
const maxStreakRows = 20

func readStreaks(r state.Reader, webhook uint32) (s concern.Streaks, err error) {
	rows := 0
	var lastRefused *relay.SentBatch // the request of the newest attempt, if that is a refused item
	err = partitionstate.Attempts(r, webhook, 0, 0, func(a *relay.Attempt) bool {
		sameRequest := lastRefused != nil && a.Batch != nil && *a.Batch == *lastRefused && a.StartedAt == s.Attempts.Last
		if !sameRequest {
			rows++
		}

		switch {
		case a.Test:
		case a.State == relay.Succeeded:
			s.SucceededAt = a.StartedAt
			if sameRequest {
				s.Attempts = concern.Streak{}
			}
			return false
		case sameRequest:
		case inFilter(a.Error):
			if s.Attempts.N == 0 { // otherwise a later event has passed the filter
				s.Filter.Add(concern.Streak{N: 1, First: a.StartedAt, Last: a.StartedAt})
			}
		case a.Error != "" && a.Attempt > 0:
			if s.Attempts.N == 0 && refusedItem(a.Error) {
				lastRefused = a.Batch
			}
			s.Attempts.Add(failedAttempt(a.StartedAt, a.Attempt, a.StatusCode, a.Error, a.State == relay.Dead))
		}
		return rows < maxStreakRows
	})
	return s, err
}

// refusedItem reports whether an attempt's error is about one item of a request.
func refusedItem(err string) bool {
	rule := relay.ParseAttemptError(err).Rule
	return rule == relay.RuleItemSuccess || rule == relay.RuleItemGiveUp
}

// inFilter reports whether an error belongs to Streaks.Filter, which counts it when its event is accepted.
func inFilter(err string) bool { return relay.ParseAttemptError(err).Code == relay.AttemptFilter }

func failedAttempt(at int64, number, statusCode int, err string, dead bool) concern.Streak {
	s := concern.Streak{
		N: 1, First: at, Last: at, StatusCode: statusCode, Error: relay.WithoutQuotes(err), Dead: dead,
	}
	if number > 1 {
		s.Retries = 1
	}
	return s
}

// applied adds the effects of a log entry.
func (c *streakCounter) applied(r *partitionstate.Result, webhooks *registry.Registry) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.streaks == nil {
		c.streaks, c.succeeded = map[uint32]concern.Streaks{}, map[uint32]int64{}
	}
	for _, e := range r.Events {
		c.filtered(e, webhooks)
	}
	for _, o := range r.Outcomes {
		switch {
		case o.Test || o.Attempt == 0:
		case o.State == relay.Succeeded:
			c.succeeded[o.Webhook] = max(c.succeeded[o.Webhook], o.StartedAt)
			if s, ok := c.streaks[o.Webhook]; ok {
				c.put(o.Webhook, concern.Streaks{Filter: s.Filter})
			}
		case o.LaterInBatch && refusedItem(o.Error): // the outcome that counts is a success, if the request had any
		case o.Error != "" && !inFilter(o.Error):
			s := c.streaks[o.Webhook]
			s.Attempts.Add(failedAttempt(o.StartedAt, o.Attempt, o.StatusCode, o.Error, o.Fails()))
			c.put(o.Webhook, s)
		}
	}
}

// filtered counts the filters that have failed on an event, and ends the streaks of those that it has passed.
func (c *streakCounter) filtered(e *relay.Event, webhooks *registry.Registry) {
	for _, webhook := range e.FilterErrors {
		if w := webhooks.Webhook(webhook); w != nil {
			s := c.streaks[webhook]
			s.Filter.Add(concern.Streak{N: 1, First: e.AcceptedAt, Last: e.AcceptedAt, EventID: e.ID, Version: w.Version})
			c.put(webhook, s)
		}
	}
	if len(c.streaks) == 0 {
		return
	}
	for _, t := range e.Targets {
		if s := c.streaks[t.Webhook]; s.Filter.N > 0 && !e.FilterFailed(t.Webhook) {
			c.put(t.Webhook, concern.Streaks{Attempts: s.Attempts})
		}
	}
}

func (c *streakCounter) put(webhook uint32, s concern.Streaks) {
	if s.Attempts.N+s.Filter.N == 0 {
		delete(c.streaks, webhook)
	} else {
		c.streaks[webhook] = s
	}
}

func (c *streakCounter) among(webhooks relay.WebhookSet) map[uint32]concern.Streaks {
	c.mu.Lock()
	defer c.mu.Unlock()
	return maps.Collect(relay.Among(webhooks, c.streaks))
}

// SucceededAt returns when a webhook last succeeded in the partition. After a restart it reads that once from the log.
func (c *Counts) SucceededAt(r state.Reader, webhook uint32) int64 {
	c.streaks.mu.Lock()
	at, known := c.streaks.succeeded[webhook]
	c.streaks.mu.Unlock()
	if known {
		return at
	}
	s, err := readStreaks(r, webhook)
	c.streaks.mu.Lock()
	defer c.streaks.mu.Unlock()
	if err == nil && c.streaks.succeeded != nil {
		c.streaks.succeeded[webhook] = max(c.streaks.succeeded[webhook], s.SucceededAt)
	}
	return c.streaks.succeeded[webhook]
}
