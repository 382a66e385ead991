package cluster

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

func TestFollowerLearnsOfCommitsOncePerTick(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		command := []*raft.Log{{Index: 8, Type: raft.LogCommand}}
		steps := []struct {
			name    string
			after   time.Duration
			entries []*raft.Log
			commit  uint64
			want    uint64
		}{
			{"the first request of a tick", 0, command, 7, 7},
			{"a later request", spareTick / 2, command, 7, 0},
			{"a request for which a reader waits", 0, []*raft.Log{{Index: 8, Type: raft.LogBarrier}}, 7, 7},
			{"a request with only committed entries", 0, command, 8, 8},
			{"a request without entries", 0, nil, 8, 8},
			{"the next tick", spareTick / 2, command, 7, 7},
		}

		var pace commitPace
		for _, step := range steps {
			time.Sleep(step.after)
			request := &raft.AppendEntriesRequest{Entries: step.entries, LeaderCommitIndex: step.commit}
			pace.hold(request)
			if request.LeaderCommitIndex != step.want {
				t.Errorf("%s has the commit index %d, want %d", step.name, request.LeaderCommitIndex, step.want)
			}
		}
	})
}
