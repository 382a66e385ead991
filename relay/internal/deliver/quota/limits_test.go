package quota

import (
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/ratelimit"
)

// Two slots allow 100 attempts a second if each takes 20 ms.
func TestTighterLimitIsNamedWhicheverWasReachedLast(t *testing.T) {
	rate := ratelimit.Limiter{Interval: time.Second / 100}
	l := &Limits{m: &Manager{}, config: &relay.Webhook{MaxInFlight: 2}, rate: rate}
	for _, c := range []struct {
		reached, want relay.Limit
		took          time.Duration
	}{
		{relay.LimitRate, relay.LimitInFlight, 21 * time.Millisecond},
		{relay.LimitInFlight, relay.LimitRate, 19 * time.Millisecond},
		{relay.LimitInFlight, relay.LimitInFlight, 0},
		{relay.LimitHost, relay.LimitHost, time.Second},
	} {
		if got := l.Tighter(c.reached, c.took); got != c.want {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}
