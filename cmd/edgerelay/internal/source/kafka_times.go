package source

import "time"

// keyTimes keeps the times of an ordering key's events from decreasing. The offsets say which record is newer, but the
// timestamps come from the clocks of the producers. A webhook with latest_only would skip a newer state that has an
// earlier time. The zero value is ready for use.
type keyTimes struct {
	recent, older map[partitionKey]timeAtOffset
}

// keysPerGeneration limits the memory. A key is forgotten after at least this many other keys.
const keysPerGeneration = 50_000

type partitionKey struct {
	topic       string
	partition   int32
	orderingKey string
}

type timeAtOffset struct {
	at     time.Time
	offset int64
}

// raise gives an event the time of the previous one of its key, if that is later. It leaves a time that the application
// has chosen, and that of a record from a refused topic, because such an event may really be older.
func (k *keyTimes) raise(r *kafkaRecord) {
	e := &r.event
	if e.OrderingKey == "" || !e.CreatedAt.Equal(r.from.Timestamp) || lastHeader(r.from, timestampHeader) != "" {
		return
	}

	key := partitionKey{r.from.Topic, r.from.Partition, e.OrderingKey}
	previous, known := k.recent[key]
	if !known {
		previous = k.older[key]
	}
	if previous.offset < r.from.Offset && previous.at.After(e.CreatedAt) {
		e.CreatedAt = previous.at
	}

	if k.recent == nil || len(k.recent) == keysPerGeneration {
		k.older = k.recent
		k.recent = map[partitionKey]timeAtOffset{}
	}

	// A node counts no time as later than a minute from now. So one wrong timestamp need not spread beyond that.
	at := e.CreatedAt
	if limit := time.Now().Add(time.Minute); at.After(limit) {
		at = limit
	}
	k.recent[key] = timeAtOffset{at, r.from.Offset}
}
