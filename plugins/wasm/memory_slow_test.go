//go:build slow

package wasm

import (
	"runtime"
	"testing"
)

func TestLoad_CheckingAHostileModuleTakesLimitedMemory(t *testing.T) {
	b := newBench(t)
	for name, module := range hostile() {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, err := Rewrite(module, DefaultLimits(), b.imports)
		runtime.ReadMemStats(&after)
		if took := after.TotalAlloc - before.TotalAlloc; took > 160<<20 {
			t.Errorf("%s: %d bytes took %d MB (%v)", name, len(module), took>>20, err)
		}
	}
}
