//go:build e2e

package arrivaltest

import (
	"slices"
	"time"
)

// checkResend checks that new events don't hold a resend up, and that a paced one is even.
func (v *verdict) checkResend() {
	if v.Job != "resend" {
		return
	}

	var resent []time.Duration
	expected := 0
	for _, e := range v.events {
		first := slices.IndexFunc(e.requests, (*request).accepted)
		if e.bad || first < 0 || e.requests[first].to > v.JobAt-time.Second {
			continue
		}
		expected++
		if first+1 < len(e.requests) {
			resent = append(resent, e.requests[first+1].from)
		}
	}
	slices.Sort(resent)

	times := append([]time.Duration{v.JobAt}, resent...)
	if len(resent) < expected {
		times = append(times, runTime)
	}
	var usedBySkipped time.Duration // each skipped event explains one wait only
	for i := 1; i < len(times); i++ {
		gap := period{times[i-1], times[i]}
		bound := v.bound(gap, true, func(_ *request, e *event) bool { return e.at <= gap.from })
		if v.JobRate > 0 {
			bound += time.Duration(2*v.partitions+v.countSentAgain(gap)*v.nodes) * time.Second

			unused := time.Duration(v.countSkipped(gap))*time.Second - usedBySkipped
			used := max(0, min(unused, gap.to-gap.from-bound))
			usedBySkipped += used
			bound += used
		}
		// In an ordered webhook, a resent event may wait for the retries of the one before.
		retries := v.Ordered && (v.Down != 0 || v.Bad != 0 || v.Limit+v.Workers > 0)
		if gap.to-gap.from > bound && !retries {
			v.fail("the resend sent nothing in %v, which is more than %v", gap, bound)
		}
	}

	// Each node keeps the pace, whatever has held the deliveries up.
	unhindered := v.Rate == 0 && v.MaxInFlight > 1 && v.Bad != hangs && v.Down == 0 && len(v.holds) == 0 &&
		v.Limit+v.Workers == 0
	atOnce := v.nodes
	if unhindered {
		atOnce = min(atOnce, 2)
	}
	for i := atOnce; v.JobRate == 1 && v.Batch == 0 && i < len(resent); i++ {
		if resent[i]-resent[i-atOnce] < time.Second/2 {
			v.fail("a resend of one event a second sent %d at %v", atOnce+1, resent[i])
		}
	}
}

// withoutJob returns the part of a wait of event n that the job doesn't explain. An event must wait until the job has
// sent the earlier ones of its ordering key.
func (v *verdict) withoutJob(n int, wait period) period {
	key := v.events[n].key
	if v.Job == "" || !v.Ordered || key == "" || wait.to <= v.JobAt {
		return wait
	}

	rest := wait
	for _, e := range v.events[:n] {
		if e.key != key || e.at > v.JobAt {
			continue
		}

		resent := false
		for _, r := range e.requests {
			if v.JobAt <= r.from && r.from < wait.to {
				resent = true
				rest.from = max(rest.from, min(r.to, wait.to))
			}
		}

		// A paced job must also have passed an event that is older than the job. checkResend checks its pace.
		isAhead := !resent || v.JobRate > 0 && v.events[n].at <= v.JobAt
		if v.Job == "resend" && len(e.requests) > 0 && isAhead {
			return period{wait.from, max(wait.from, v.JobAt)}
		}
	}
	return rest
}

// countSentAgain counts the attempts in a period that may use the job's rate. It also resends events that had failed.
func (v *verdict) countSentAgain(p period) (n int) {
	for _, e := range v.events {
		for _, r := range e.requests {
			if e.at <= v.JobAt && p.has(r.from) {
				n++
			}
		}
	}
	return n
}

// countSkipped counts the events before the next resent one that were still on their way when the job began. The job
// may skip them, and each takes its place in the pace.
func (v *verdict) countSkipped(gap period) (n int) {
	for _, e := range v.events {
		first := slices.IndexFunc(e.requests, (*request).accepted)
		switch {
		case e.at > v.JobAt:
			return n
		case e.bad || first < 0 || e.requests[first].to > v.JobAt-time.Second:
			triedInOutage := len(e.requests) > 0 && e.requests[0].inOutage
			if len(e.requests) == 0 || e.requests[0].from > v.JobAt || triedInOutage {
				n++
			}
		case first+1 == len(e.requests) || e.requests[first+1].from >= gap.to:
			return n
		}
	}
	return n
}
