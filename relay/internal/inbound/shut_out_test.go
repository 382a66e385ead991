package inbound

import (
	"testing"
	"time"
)

func TestOldRecordOfAnotherKindDoesNotDelayTheAlarm(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	var records []Record
	add := func(n int, ago time.Duration, r Record) {
		for i := range n {
			r.At = now.Add(-ago - time.Duration(i)*time.Second).UnixMicro()
			records = append(records, r)
		}
	}

	add(KeptRecords, 0, Record{Result: WrongSignature})
	add(KeptRecords, time.Minute, Record{Result: Accepted, Event: "shop.order"})
	add(1, time.Hour, Record{Result: Duplicate, Event: "shop.order"})

	if !ShutsOut(records, true, time.Time{}, now) {
		t.Error("a busy shop has been refused for a minute without an alarm")
	}
}
