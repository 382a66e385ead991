package cluster

import (
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2"
)

// backloggedDB is a database in which a compaction is always waiting. It implements pebble.DBForCompaction.
type backloggedDB struct {
	mu      sync.Mutex   // stands for Pebble's lock
	allowed atomic.Int32 // number of compactions that may run at once
	started chan pebble.CompactionGrantHandle
}

func (db *backloggedDB) GetAllowedWithoutPermission() int { return int(db.allowed.Load()) }

func (db *backloggedDB) GetWaitingCompaction() (bool, pebble.WaitingCompaction) {
	db.mu.Lock()
	defer db.mu.Unlock()

	return true, pebble.WaitingCompaction{}
}

func (db *backloggedDB) Schedule(grant pebble.CompactionGrantHandle) bool {
	db.started <- grant
	return true
}

// Pebble does not promise this behaviour, so an upgrade of Pebble may break it.
func TestSchedulerStartsCompactionsWithoutPolling(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		db := &backloggedDB{started: make(chan pebble.CompactionGrantHandle, 10)}
		s := newScheduler()
		s.Register(1, db)

		flush := func() {
			db.mu.Lock()
			defer db.mu.Unlock()

			s.UpdateGetAllowedWithoutPermission()
		}
		wantRunning := func(want int, when string) {
			t.Helper()
			synctest.Wait()

			if got := len(db.started); got != want {
				t.Fatalf("%d compactions run %s, want %d", got, when, want)
			}
		}

		db.allowed.Store(1)
		time.Sleep(time.Hour)
		wantRunning(0, "before a flush")

		flush()
		wantRunning(1, "after a flush")

		flush()
		wantRunning(1, "at the limit")

		db.allowed.Store(2)
		flush()
		wantRunning(2, "with a higher limit")

		(<-db.started).Done()
		wantRunning(2, "after one has ended")

		s.Unregister()
		db.allowed.Store(3)
		flush()
		wantRunning(2, "after the database was closed")
	})
}
