package cluster

import (
	"runtime"
	"testing"
	"weak"

	"github.com/hashicorp/raft"
)

func TestTailDoesNotKeepTheFutureOfAnEntry(t *testing.T) {
	type future struct {
		log    raft.Log
		result []byte
	}
	proposed := &future{raft.Log{Index: 1, Data: []byte("command")}, []byte("result")}
	reference := weak.Make(proposed)

	var recent tail
	recent.add([]*raft.Log{&proposed.log})
	runtime.GC()

	if reference.Value() != nil {
		t.Error("the future is still in memory")
	}
	if got := recent.get(1); string(got.Data) != "command" {
		t.Errorf("the entry is %+v", got)
	}
}
