package deliver

import (
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

// An outage is logged when it is over and nothing more fails, or after a minute.
func TestOutageIsLoggedOnce(t *testing.T) {
	all := outages{}
	at := func(second int) time.Time { return time.Unix(1_700_000_000+int64(second), 0) }
	reported := func(second int) int { o, _ := all.dueForLog(1, at(second)); return o.deliveries }
	if !all.addDeadLetter(1, at(0)) || all.addDeadLetter(1, at(1)) || !all.addDeadLetter(2, at(1)) {
		t.Error("an outage does not begin with the first dead letter")
	}
	if n := reported(5); n != 0 {
		t.Errorf("an outage of %d deliveries is logged before it is over", n)
	}
	all.succeeded(1)
	all.addDeadLetter(1, at(6)) // its last attempt was in flight
	all.succeeded(1)
	if n := reported(7); n != 0 {
		t.Errorf("an outage of %d deliveries is logged too early", n)
	}
	if o, again := all.dueForLog(1, at(8)); o.deliveries != 3 || again != 0 || o.first != at(0) || o.last != at(6) {
		t.Errorf("logged %+v, next check after %v", o, again)
	}
	if n := reported(9); n != 0 {
		t.Errorf("logged twice, with %d deliveries", n)
	}
	// An outage that lasts is logged once. Later dead letters are not logged again, but the next outage is.
	if n := reported(100); n != 0 || !all.addDeadLetter(1, at(100)) || reported(159) != 0 || reported(160) != 1 {
		t.Error("an outage that continues is not logged after a minute")
	}
	if all.addDeadLetter(1, at(200)) || reported(300) != 0 {
		t.Error("the outage is logged twice")
	}
	if all.succeeded(1); !all.addDeadLetter(1, at(400)) {
		t.Error("the next outage does not begin")
	}
}

// Failures for which nothing was sent say nothing about the receiver.
func TestFailureWithoutARequestIsNotAnOutage(t *testing.T) {
	for _, err := range []string{"plugin: timeout", "expired: why"} {
		if relay.Unavailable(0, err) {
			t.Errorf("%q counts as an outage", err)
		}
	}
}
