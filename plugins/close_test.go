package plugins

import (
	"context"
	"errors"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

func TestCloseAbortsARunningCall(t *testing.T) {
	onClock := func() {}
	h := openHost(t, func(o *Options) {
		o.Now = func() time.Time {
			onClock()
			return time.Time{}
		}
	})
	l := h.add("loop", (&module{functions: []function{{body: forever()}}}).binary(), "")
	must(t, h.Prepare(t.Context(), l.Plugin))

	onClock = sync.OnceFunc(func() { // the call has begun
		go h.Close()
		for !h.closed.Load() {
			runtime.Gosched()
		}
	})

	var out relay.ChainResult
	h.Run([]relay.ResolvedPlugin{l}, event("e", "{}"), &out)
	if !strings.Contains(out.Reason, errClosed.Error()) || out.Steps[0].Crashed {
		t.Error(show(&out))
	}
}

func TestCancelledPrepareDoesNotWaitForAnotherLoad(t *testing.T) {
	h := openHost(t)
	l := h.add("echo", guest(t, "echo"), "")
	if h.Prepared(l.Plugin) {
		t.Error("a new version counts as prepared")
	}

	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	v, err := h.version(l.Plugin)
	must(t, err)

	v.pool.loading.Lock()
	if err := h.Prepare(ctx, l.Plugin); !errors.Is(err, context.Canceled) {
		t.Errorf("Prepare returned %v", err)
	}
	v.pool.loading.Unlock()

	must(t, h.Prepare(t.Context(), l.Plugin))
	if !h.Prepared(l.Plugin) {
		t.Error("a loaded version does not count as prepared")
	}
}
