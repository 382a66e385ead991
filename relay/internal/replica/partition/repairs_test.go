package partition_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

func TestTryNowContinuesAfterItsCallerStopsWaiting(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := replicatest.OpenService(t, vfs.NewMem())
		defer s.Close(t)
		e := replicatest.Event("evt_1", 7)
		e.Event.Type = "order.unread"
		s.Accept(t, []partitionstate.NewEvent{e})

		leader := s.Dispatchers[0].Source
		wantLaterRetries := func(want int) {
			t.Helper()
			time.Sleep(time.Second)
			later, err := partitionstate.RetriesAfter(leader.Reader(), 7, time.Now().UnixMilli())
			if err != nil || len(later) != want {
				t.Fatalf("later retries: %v, %v; want %d", later, err, want)
			}
		}
		leader.RecordOutcome(&relay.Outcome{
			Sequence: 1, Webhook: 7, State: relay.Retrying, Attempt: 1, NextAt: time.Now().Add(time.Hour).UnixMilli(),
		})
		wantLaterRetries(1)

		ended, cancel := context.WithCancel(t.Context())
		cancel()
		_, _ = s.Service.Events.TryNow(ended, 7)
		wantLaterRetries(0)
	})
}
