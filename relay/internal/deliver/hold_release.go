package deliver

import "time"

// An event is released only by the first maxReleases holds that end after its acceptance. Bad events can cause a hold
// every minute, and would otherwise start again each time and never fail.
const maxReleases = 4

// releasedSince reports whether the end of a hold has released a delivery since a time.
func (l *lane) releasedSince(t time.Time, dl *delivery) bool {
	return l.holdsEnded[maxReleases] > t.UnixMilli() && dl.acceptedAt > l.holdsEnded[0]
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
		d.releases[l.webhook] = l.holdsEnded[0]
	}
}

// commitReleases works off Dispatcher.releases. Webhooks that recover together share one scan of the timers.
func (d *Dispatcher) commitReleases() {
	e := d.engine
	e.mu.Lock()
	defer e.mu.Unlock()

	for len(d.releases) > 0 && !d.stopped {
		webhooks := d.releases
		stamp := d.clock.now().UnixMilli()
		d.releases = map[uint32]int64{}
		d.releaseStamp = stamp

		e.mu.Unlock()
		if err := d.partition.MakeDue(d.ctx, webhooks, stamp); err != nil && d.ctx.Err() == nil {
			e.opt.Logger.Warn("failed to start retries after an outage: they follow their schedule", "error", err)
		}
		e.mu.Lock()
	}
	d.releases = nil
}
