package deliver

import "time"

// Bad events can cause a hold every minute, and must not all be sent again each time. So if more than maxReleases holds
// end within releasePeriod, an event is released only by the first maxReleases after its acceptance.
const (
	maxReleases   = 4
	releasePeriod = time.Hour
)

// releaseRetries makes the retries due that wait by their schedule, because a hold has ended. The caller holds
// Engine.mu.
func (l *lane) releaseRetries(now time.Time) {
	var acceptedAfter int64
	if oldest := l.holdsEnded[0]; now.Sub(oldest) < releasePeriod {
		acceptedAfter = oldest.UnixMilli()
	}
	copy(l.holdsEnded[:], l.holdsEnded[1:])
	l.holdsEnded[maxReleases-1] = now

	d := l.d
	if d.stopped {
		return
	}

	if d.releases == nil {
		d.releases = map[uint32]int64{}
		d.wg.Go(d.commitReleases)
	}
	if _, waits := d.releases[l.webhook]; !waits {
		d.releases[l.webhook] = acceptedAfter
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
