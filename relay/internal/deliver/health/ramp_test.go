package health

import (
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

const rampTimeout = 30 * time.Second

// rampTest sends rounds of requests through a ramp.
type rampTest struct {
	Ramp
	now     time.Time
	last    Latest
	waiting int
}

func newRampTest() *rampTest {
	r := &rampTest{now: start}
	r.Configure(&relay.Webhook{URL: "https://example.com", TimeoutSeconds: int(rampTimeout.Seconds())}, false)
	return r
}

// round sends requests at once, and lets them end after a time. At rampTimeout, they time out.
func (r *rampTest) round(requests int, took time.Duration) {
	for n := range requests {
		r.Sent(n+1, r.now)
	}

	a := Attempt{Started: r.now, Took: took, Events: 1}
	r.now = r.now.Add(took)
	for range requests {
		if took < rampTimeout {
			r.last = a.Latest(true)
			r.Accepted(&a)
			continue
		}
		a.SlowDown = relay.SlowDownTimeout
		r.Failed(&a, r.last, r.waiting)
	}
}

func (r *rampTest) fullRounds(times ...time.Duration) {
	for _, took := range times {
		r.round(r.Slots(), took)
	}
}

func TestSlotsOfTheRamp(t *testing.T) {
	const quick = time.Second
	for name, c := range map[string]struct {
		traffic func(*rampTest)
		want    int
	}{
		"quick answers double them": {func(r *rampTest) { r.fullRounds(quick, quick, quick, quick) }, 64},
		"slow answers add fewer":    {func(r *rampTest) { r.fullRounds(15*time.Second, 15*time.Second) }, 7},
		"a queue adds hardly any":   {func(r *rampTest) { r.fullRounds(quick, 10*time.Second, 10*time.Second) }, 9},
		"timeouts without any answer add none": {
			func(r *rampTest) { r.fullRounds(rampTimeout, rampTimeout) }, 4,
		},
		"timeouts of many requests start again": {
			func(r *rampTest) { r.fullRounds(quick, quick, quick, rampTimeout, rampTimeout) }, 4,
		},
		"timeouts of the first few after an answer add some": {func(r *rampTest) {
			r.round(1, quick)
			r.fullRounds(rampTimeout)
		}, 20},
		"the same timeouts add none in an import": {func(r *rampTest) {
			r.round(1, quick)
			r.waiting = 100
			r.fullRounds(rampTimeout, rampTimeout)
		}, 4},
		"a quick answer after timeouts adds many": {func(r *rampTest) {
			r.fullRounds(rampTimeout)
			r.round(1, quick)
		}, 20},
		"single requests add none": {func(r *rampTest) {
			for range 100 {
				r.round(1, quick)
			}
		}, 4},
		"a short pause keeps them": {func(r *rampTest) {
			r.fullRounds(quick, quick)
			r.now = r.now.Add(quietAfter / 2)
			r.round(1, quick)
		}, 16},
		"a quiet time starts again": {func(r *rampTest) {
			r.fullRounds(quick, quick)
			r.now = r.now.Add(quietAfter + quick)
			r.round(1, quick)
		}, 4},
	} {
		r := newRampTest()
		c.traffic(r)
		if got := r.Slots(); got != c.want {
			t.Errorf("%s: %d slots, want %d", name, got, c.want)
		}
	}
}

func TestEventsThatHangAreBlamedOnlyForAWhile(t *testing.T) {
	r := newRampTest()
	r.round(1, time.Second)
	for r.now.Before(start.Add(hangsFor + rampTimeout)) {
		r.round(min(r.Slots(), 64), rampTimeout)
	}

	if got := r.Slots(); got != startSlots {
		t.Errorf("%d slots", got)
	}
}

func TestBrokersAndMailGetAllSlotsAtOnce(t *testing.T) {
	for _, url := range []string{"amqps://example.com/%2F/shop", "kafka+ssl://example.com/orders", "mailto:a@example.com"} {
		r := newRampTest()
		r.Configure(&relay.Webhook{URL: url, TimeoutSeconds: 30}, true)
		r.round(200, rampTimeout)
		if r.Slots() < 1000 {
			t.Errorf("%s: %d slots after timeouts", url, r.Slots())
		}
	}
}
