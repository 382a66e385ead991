package outages

import (
	"cmp"
	"context"
	"log/slog"
	"maps"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/relay/health/remedy"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
)

// failingAfter is how long a webhook must fail without a success to be logged. So a receiver that fails now and then
// causes no lines, and the line comes before the circuit breaker opens.
const failingAfter = 20 * time.Second

// outageLog logs when webhooks begin to fail and when they recover. It follows the streaks that the partitions count.
// It stores nothing, because OutageReport.DownSince would also open the circuit breaker after a restart.
type outageLog struct {
	Options

	mu           sync.Mutex       // guards the following fields
	failing      map[uint32]int64 // since when the logged webhooks fail, unix ms
	lastFailures map[uint32]int64 // of the previous round; nil before a leader's first one
	loggedAt     map[uint32]int64 // of the last failure that got a line, unix ms
	previous     time.Time        // of the previous round or reset
}

// logLevel returns the level for lines about a webhook's outage. The operator can't repair a customer's receiver.
func logLevel(w *relay.Webhook) slog.Level {
	if w.Customer != "" {
		return slog.LevelInfo
	}
	return slog.LevelWarn
}

// reset forgets all outages, because this node doesn't lead the metadata group.
func (l *outageLog) reset() {
	l.mu.Lock()
	defer l.mu.Unlock()

	clear(l.failing)
	l.lastFailures = nil
	l.previous = l.Clock.Now()
}

// round logs the changes since the previous round. lastFailures is the result of partition.Events.LastFailures.
func (l *outageLog) round(lastFailures map[uint32]int64) error {
	l.mu.Lock()
	defer l.mu.Unlock()

	now := l.Clock.Now()
	takesOver := l.lastFailures == nil
	if takesOver { // these may have ended while no node was leading
		l.loggedAt = map[uint32]int64{}
		err := metastate.OutageReports(l.Metadata.View(), func(row *metastate.OutageReport) {
			if row.DownSince != 0 {
				l.failing[row.Webhook] = row.DownSince
			}
		})
		if err != nil {
			return err
		}
	}

	l.logNewFailures(lastFailures)
	l.lastFailures = lastFailures

	for webhook, s := range l.Events.Streaks(relay.AllWebhooks, slices.Collect(maps.Keys(l.failing))) {
		w := l.Registry.Webhook(webhook)
		since, logged := l.failing[webhook]
		beganEarlier := s.Attempts.First < l.previous.UnixMilli()
		switch {
		case w == nil:
			delete(l.failing, webhook)
		case logged && hasSucceeded(s, since) && !w.Stopped() && !isFailing(w, s, now):
			l.end(w, since)
		case takesOver && (logged || beganEarlier && isFailing(w, s, now)):
			l.begin(w, "webhook is still failing", cmp.Or(since, s.Attempts.First), s.Attempts.Error)
		case !logged && isFailing(w, s, now):
			l.begin(w, "webhook is failing", s.Attempts.First, s.Attempts.Error)
		}
	}

	l.previous = now
	return nil
}

// hasSucceeded reports whether a success has ended the streak that began at a time. Its time alone doesn't show that,
// because an attempt that timed out may have started before the last success.
func hasSucceeded(s concern.Streaks, since int64) bool {
	return s.SucceededAt > since && (s.Attempts.N == 0 || s.Attempts.First > since)
}

func isFailing(w *relay.Webhook, s concern.Streaks, now time.Time) bool {
	a := s.Attempts
	if a.N > 0 && w.Stopped() {
		return true
	}

	// A receiver that asks for a pause is working. If that makes deliveries late, the webhook is reported as stalled.
	lasts := a.Lasts(s.SucceededAt != 0) && a.StatusCode != http.StatusTooManyRequests
	return (a.Dead || lasts) && now.Sub(time.UnixMilli(max(a.First, s.SucceededAt))) >= failingAfter
}

// logNewFailures logs a webhook's failed deliveries once in a window. This covers outages that are shorter than
// failingAfter, such as a restart of the receiver.
func (l *outageLog) logNewFailures(lastFailures map[uint32]int64) {
	since := l.previous.Add(-commitDelay).UnixMilli()
	for webhook, last := range lastFailures {
		isNew := last >= since && last > l.lastFailures[webhook]
		isFirst := isNew && last-l.loggedAt[webhook] > window.Milliseconds()
		if w := l.Registry.Webhook(webhook); w != nil && isFirst && l.failing[webhook] == 0 {
			l.loggedAt[webhook] = last
			l.write(w, "deliveries have failed", since, l.replay(w, since)...)
		}
	}
}

// stalled logs that a webhook is failing, unless that is logged already.
func (l *outageLog) stalled(w *relay.Webhook, attempts concern.Streak) {
	l.mu.Lock()
	defer l.mu.Unlock()

	if _, logged := l.failing[w.Ordinal]; !logged {
		l.begin(w, "webhook is failing", attempts.First, attempts.Error)
	}
}

func (l *outageLog) begin(w *relay.Webhook, message string, since int64, lastError string) {
	l.failing[w.Ordinal] = since

	switch {
	case w.NeedsLogin():
		l.write(w, message, since, "error", relay.WaitLogin)
	default: // only the code, because the rest of an error may quote an event or a response
		l.write(w, message, since, "error", relay.ParseAttemptError(lastError).FullCode())
	}
}

func (l *outageLog) end(w *relay.Webhook, since int64) {
	delete(l.failing, w.Ordinal)

	var advice []any
	if l.lastFailures[w.Ordinal] >= since {
		advice = l.replay(w, since)
	}
	l.write(w, "webhook has recovered", since, advice...)
}

// replay returns the attributes that say how to replay a webhook's failures since a time.
func (l *outageLog) replay(w *relay.Webhook, since int64) []any {
	command := remedy.Resend(l.KeyStore.TenantName(w.Tenant), w.ID, "--failed", since)
	return []any{"auto_replay", w.AutoReplay, "replay", command}
}

func (l *outageLog) write(w *relay.Webhook, message string, since int64, more ...any) {
	attrs := []any{"webhook", w.ID, "name", w.Name, "store", l.KeyStore.TenantName(w.Tenant)}
	if w.Customer != "" {
		attrs = append(attrs, "customer", w.Customer)
	}
	attrs = append(attrs, "since", relay.FormatTime(since/1000))

	l.Logger.Log(context.Background(), logLevel(w), message, append(attrs, more...)...)
}
