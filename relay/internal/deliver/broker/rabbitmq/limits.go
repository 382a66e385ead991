package rabbitmq

import (
	"sync"
	"time"
)

// limitLasts is how long a webhook keeps to fewer channels. The broker's limit may be raised, or others may use less.
const limitLasts = time.Hour

// Limits remembers how many channels brokers allow. RabbitMQ doesn't announce a user's max-channels, and closes the
// whole connection that exceeds it. The zero value is ready for use.
type Limits struct {
	byWebhook sync.Map // *limit by ordinal
}

type limit struct {
	channels int
	until    time.Time
}

// lower notes that a webhook was refused one more than its open channels. It leaves half of them to other webhooks
// and nodes, which share the limit.
func (l *Limits) lower(webhook uint32, open int) {
	lowered := &limit{max(open/2, 1), time.Now().Add(limitLasts)}
	l.byWebhook.Store(webhook, lowered)
	time.AfterFunc(limitLasts, func() { l.byWebhook.CompareAndDelete(webhook, lowered) })
}

// of returns the limit of a webhook, or nil.
func (l *Limits) of(webhook uint32) *limit {
	stored, _ := l.byWebhook.Load(webhook)
	found, _ := stored.(*limit)
	return found
}
