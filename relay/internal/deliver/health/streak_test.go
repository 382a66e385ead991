package health

import (
	"testing"
	"time"
)

func TestOutageDoesNotCountFromAnEarlierRefusal(t *testing.T) {
	refusedAt := time.Unix(1_700_000_000, 0)
	began := refusedAt.Add(time.Hour)

	var s Streak
	s.Apply(&Outcomes{Failed: 1, First: refusedAt, Last: refusedAt, Rejected: 1})
	s.Apply(&Outcomes{Failed: FailingAttempts, First: began, Last: began.Add(time.Second)})
	if s.down() {
		t.Error("the receiver is down after one second")
	}

	s.Apply(&Outcomes{Failed: 1, First: began.Add(FailingFor), Last: began.Add(FailingFor)})
	if !s.down() {
		t.Errorf("the receiver is not down after %v", FailingFor)
	}
}
