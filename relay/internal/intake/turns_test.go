package intake

import (
	"testing"
	"testing/synctest"

	"github.com/omnisales/edgerelay/relay/internal/cputurn"
)

func TestOnlyBatchesWaitForACore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var to acceptor
		cores := cputurn.New(1)
		in := newIntake(&to, func(opt *Options) { opt.Cores = cores })
		const event = `{"event":"order.created","data":{}}` + "\n"

		busy := cores.Take(1)
		go func() { _, _ = in.PublishBatch(t.Context(), 1, []byte(event+event), true, "") }()
		go func() { _, _ = in.Publish(t.Context(), 1, []byte(event), "") }()
		synctest.Wait()
		go func() { _, _ = in.PublishBatch(t.Context(), 1, []byte(event), true, "") }()
		synctest.Wait()
		if len(to.got) != 2 {
			t.Errorf("%d events were accepted while the core was busy, want 2", len(to.got))
		}

		busy.End()
		synctest.Wait()
		if len(to.got) != 4 {
			t.Errorf("%d events were accepted, want 4", len(to.got))
		}
	})
}
