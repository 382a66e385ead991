package deliver

import "time"

// An event is released only by the first maxReleases holds that end after it was due. Bad events can cause a hold
// every minute, and would otherwise start again each time and never fail.
const maxReleases = 4

// releasedSince reports whether the end of a hold has released a delivery since a time.
func (l *lane) releasedSince(t time.Time, dl *delivery) bool {
	return l.holdsEnded[maxReleases] > t.UnixMilli() && dl.dueAt() > l.holdsEnded[0]
}

// releaseRetries makes the retries due that wait by their schedule, because a hold has ended. The caller holds
// Engine.mu.
func (l *lane) releaseRetries(now time.Time) {
	copy(l.holdsEnded[:], l.holdsEnded[1:])
	l.holdsEnded[maxReleases] = now.UnixMilli()

	d := l.d
	if d.stopped {
		return
	}

	if d.releases == nil {
		d.releases = map[uint32]int64{}
		d.wg.Go(d.commitReleases)
	}
	if _, waits := d.releases[l.webhook]; !waits {
		d.releases[l.webhook] = l.holdsEnded[0] - l.delay.ms.Load()
	}
}

// commitReleases works off Dispatcher.releases. Webhooks that recover together share one scan of the timers.
func (d *Dispatcher) commitReleases() {
	for webhooks, stamp := d.takeReleases(); webhooks != nil; webhooks, stamp = d.takeReleases() {
		if err := d.partition.MakeDue(d.ctx, webhooks, stamp); err != nil && d.ctx.Err() == nil {
			d.engine.opt.Logger.Warn("failed to start retries after an outage: they follow their schedule", "error", err)
		}
	}
}

// takeReleases returns the webhooks whose retries become due, and the time for that. If there are none, it returns nil,
// and commitReleases must end.
func (d *Dispatcher) takeReleases() (webhooks map[uint32]int64, stamp int64) {
	d.engine.mu.Lock()
	defer d.engine.mu.Unlock()

	if len(d.releases) == 0 || d.stopped {
		d.releases = nil
		return nil, 0
	}

	webhooks = d.releases
	d.releases = map[uint32]int64{}
	d.releaseStamp = d.clock.now().UnixMilli()
	return webhooks, d.releaseStamp
}
