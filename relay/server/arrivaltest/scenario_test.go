//go:build e2e

package arrivaltest

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"
)

// All times of a scenario count from the start of its traffic.
const (
	runTime      = 7 * time.Minute
	timeout      = 2 * time.Second  // of every webhook
	longestPause = 45 * time.Second // between two good events
)

type period struct{ from, to time.Duration }

func (p period) has(at time.Duration) bool { return p.from <= at && at < p.to }

func (p period) String() string { return fmt.Sprint(p.from, "-", p.to) }

// answer is a status, or one of these.
type answer int

const (
	hangs answer = -1 - iota
	closesConnection
	asksToWait
	refusesItem
)

// settings are those of a webhook.
type settings struct {
	Ordered, AutoReplay, ItemRule, Plugin bool

	Batch       int // events; 0: no batches
	Rate, Burst int // 0: no limit
	MaxInFlight int
	Attempts    int
	RetryDelay  time.Duration // 0: the schedule 3d
	Grant       string        // "": no login
	FairBy      string
}

// troubles are what happens to a webhook. A zero value means that it doesn't.
type troubles struct {
	Latency time.Duration
	Limit   int    // requests per second that the receiver takes
	TooMany answer // to further ones
	Workers int    // of the receiver, with a queue in front of them

	Bad    answer // to bad events
	BadBy  string // how they differ from good ones: type, key or data
	Import period // in which they are published

	Down      answer // to all requests in the outage
	Outage    period
	Validates bool // even in the outage, it answers Bad to bad events

	Pause period
	Rush  period // good events come faster than the limits allow

	Job     string // resend or replay
	JobAt   time.Duration
	JobRate int
}

// scenario is everything that a seed draws for one webhook.
type scenario struct {
	number int
	settings
	troubles
	events []*event // by time
}

type event struct {
	at        time.Duration // when it is published
	kind, key string
	shop      int
	bad       bool
	requests  []*request
}

func pick[T any](rng *rand.Rand, values ...T) T { return values[rng.IntN(len(values))] }

func oneIn(rng *rand.Rand, n int) bool { return rng.IntN(n) == 0 }

func seconds(rng *rand.Rand, least, most int) time.Duration {
	return time.Duration(least+rng.IntN(most-least+1)) * time.Second
}

func drawPeriod(rng *rand.Rand, shortest, longest int) period {
	from := seconds(rng, 5, 100)
	return period{from, from + seconds(rng, shortest, longest)}
}

func drawScenario(rng *rand.Rand, number int) *scenario {
	s := &scenario{number: number, settings: drawSettings(rng)}
	s.drawTroubles(rng)
	if number%8 == 7 {
		s.leaveOnlyAResend(rng)
	}
	s.drawEvents(rng)
	s.drawGroups(rng)
	return s
}

// The values of settings.FairBy.
const (
	byType   = "event"
	byShop   = "data.shop"
	oneGroup = "data.missing"
)

// drawGroups gives most events to one shop.
func (s *scenario) drawGroups(rng *rand.Rand) {
	s.FairBy = pick(rng, byType, byType, byShop, oneGroup)
	for _, e := range s.events {
		if oneIn(rng, 8) {
			e.shop = 1 + rng.IntN(2)
		}
	}
}

func (s *scenario) groupOf(e *event) string {
	return map[string]string{byType: e.kind, byShop: fmt.Sprint(e.shop)}[s.FairBy]
}

func (s *scenario) countGroups() int {
	groups := map[string]bool{}
	for _, e := range s.events {
		groups[s.groupOf(e)] = true
	}
	return len(groups)
}

func drawSettings(rng *rand.Rand) settings {
	s := settings{
		Ordered:     oneIn(rng, 3),
		AutoReplay:  oneIn(rng, 3),
		Plugin:      oneIn(rng, 4),
		Batch:       pick(rng, 0, 0, 0, 4, 20),
		Rate:        pick(rng, 0, 0, 1, 2, 5),
		MaxInFlight: pick(rng, 1, 4, 64, 64),
		Attempts:    pick(rng, 1, 3, 3, 5),
		RetryDelay:  pick(rng, time.Second, time.Second, 10*time.Second, 0),
		Grant:       pick(rng, "", "", "client_credentials", "refresh_token"),
	}
	if s.RetryDelay == 0 {
		s.Attempts = 13
	}
	s.Burst = pick(rng, 1, s.Rate)
	s.ItemRule = s.Batch > 0 && oneIn(rng, 2)
	return s
}

func (s *scenario) drawTroubles(rng *rand.Rand) {
	s.Latency = pick(rng, 5*time.Millisecond, 50*time.Millisecond, 300*time.Millisecond)

	if !oneIn(rng, 3) {
		s.Bad = pick(rng, 400, 422, 403, 404, 500, 500, hangs, closesConnection)
		s.BadBy = pick(rng, "type", "key", "data")
		s.Import = drawPeriod(rng, 40, pick(rng, 60, 400))
		if s.ItemRule && oneIn(rng, 2) {
			s.Bad = refusesItem
		}
	}
	if oneIn(rng, 3) {
		s.Down = pick(rng, 401, 500, 503, hangs, closesConnection, asksToWait)
		s.Outage = drawPeriod(rng, 5, 120)
		s.Validates = s.Bad == 400 || s.Bad == 422
	}
	if oneIn(rng, 6) {
		s.Pause = drawPeriod(rng, 5, 90)
	}
	if oneIn(rng, 3) {
		s.Rush = drawPeriod(rng, 30, 120)
	}
	if oneIn(rng, 2) {
		s.Job = pick(rng, "resend", "resend", "replay")
		s.JobAt = seconds(rng, 150, 250)
		s.JobRate = pick(rng, 0, 0, 1)
	}

	switch rng.IntN(6) {
	case 0:
		s.Limit = pick(rng, 2, 3, 10)
		s.TooMany = pick[answer](rng, 429, 503)
		s.Rush = drawPeriod(rng, 30, 120)
	case 1:
		s.Workers = pick(rng, 1, 2)
		s.Latency = time.Duration(s.Workers) * 300 * time.Millisecond
		s.Rush = drawPeriod(rng, 30, 120)
	}
}

// leaveOnlyAResend removes all that could explain a long wait during a resend, or an uneven pace.
func (s *scenario) leaveOnlyAResend(rng *rand.Rand) {
	s.troubles = troubles{Latency: s.Latency, Rush: drawPeriod(rng, 60, 80), Job: "resend", JobAt: 270 * time.Second}
	s.Batch = 0
	s.MaxInFlight = 4

	if paced := s.number%16 == 7; paced {
		s.JobRate = 1
		s.Rate = 0
	} else {
		s.Rate = 5
		s.Burst = 1
	}
}

func (s *scenario) drawEvents(rng *rand.Rand) {
	add := func(during period, every time.Duration, kind, keyPrefix string, keys int, bad bool) {
		for at := during.from; at < min(during.to, runTime); at += every {
			e := &event{at: at, kind: kind, bad: bad}
			if keys > 0 {
				e.key = fmt.Sprint(keyPrefix, s.number, "-", rng.IntN(keys))
			}
			s.events = append(s.events, e)
		}
	}

	// With the longest pause between orders, bad events fail in a row for long enough to look like an outage.
	keys := pick(rng, 0, 1, 5, 1000)
	add(period{0, runTime}, pick(rng, 2*time.Second, 10*time.Second, longestPause), "order.created", "good", keys, false)
	add(s.Rush, time.Second/time.Duration(2*cmp.Or(s.Rate, 2)), "order.updated", "rush", pick(rng, 0, 1000), false)

	every := pick(rng, 500*time.Millisecond, time.Second)
	switch {
	case s.BadBy == "data" && (!s.Ordered || s.Bad.blamesEvent()):
		add(s.Import, every, "order.created", "good", keys, true)
	case s.BadBy == "key":
		add(s.Import, every, "order.created", "bad", pick(rng, 1, 3), true)
	case s.Bad.blamesEvent():
		// Only such an answer lets good events share their keys with bad ones. With any other, an ordered webhook
		// could send nothing that tells bad events from an outage.
		add(s.Import, every, "product.updated", "good", keys, true)
	default:
		add(s.Import, every, "product.updated", "bad", pick(rng, 0, 3, 1000), true)
	}

	slices.SortStableFunc(s.events, func(a, b *event) int { return cmp.Compare(a.at, b.at) })
}

func (a answer) blamesEvent() bool { return a == 400 || a == 422 || a == refusesItem }
