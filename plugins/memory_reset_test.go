package plugins

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"

	"github.com/omnisales/edgerelay/relay"
)

// resetScript writes to as much memory as the event asks for. The host writes the event and the random bytes.
const resetScript = `const kept = Array.from({ length: 5000 }, (_, i) => ({ i }))
export default function transform({ data }) {
  for (let i = 0; i < data.changes; i++) kept[i * 37 % kept.length].i = data.text
  if (data.end === 'grow') new Uint8Array(10 << 20).fill(1)
  if (data.end === 'trap') for (;;) kept.reverse()
  if (data.end === 'throw') throw new Error('failed')
  return [data.text.toUpperCase(), Math.random()]
}`

// poolOf returns the loaded pool of a plugin.
func (th *testHost) poolOf(l relay.ResolvedPlugin) *modulePool {
	must(th.tb, th.Prepare(th.tb.Context(), l.Plugin))
	v, err := th.version(l.Plugin)
	must(th.tb, err)
	return v.pool
}

func TestMemoryEqualsTheSnapshotAfterEveryCall(t *testing.T) {
	for name, images := range map[string]int{"script with a file": 4, "script without a file": 1, "no files": -1} {
		t.Run(name, func(t *testing.T) {
			h := openHost(t, func(o *Options) { o.Limits = Limits{Images: images, Fuel: 50_000_000, Instances: 2} })
			chain := []relay.ResolvedPlugin{h.add("reset", script(t, resetScript), "")}
			pool := h.poolOf(chain[0])
			first, err := pool.acquire(t.Context())
			must(t, err)
			want := bytes.Clone(first.call.memory.bytes())
			pool.release(first)

			var callers sync.WaitGroup
			for caller := range 3 {
				callers.Go(func() {
					r := rand.New(rand.NewPCG(1, uint64(caller)))
					for call := range 40 {
						end := map[int]string{10: "grow", 20: "trap", 30: "throw"}[call]
						data := fmt.Sprintf(`{"end":%q,"changes":%d,"text":%q}`,
							end, r.IntN(1<<r.IntN(10)), strings.Repeat("x", r.IntN(1<<r.IntN(17))))
						var out relay.ChainResult
						h.Run(chain, event("evt_1", data), &out)
						if failed := out.Verdict != relay.ChainDeliver; failed != (end == "trap" || end == "throw") {
							t.Errorf("call %d, which ends with %q: %s", call, end, out.Reason)
						}
						next, err := pool.acquire(t.Context())
						if err != nil {
							t.Error(err)
							return
						}
						if !bytes.Equal(next.call.memory.bytes(), want) {
							t.Errorf("after call %d, the memory differs from the snapshot", call)
						}
						pool.release(next)
					}
				})
			}
			callers.Wait()
		})
	}
}
