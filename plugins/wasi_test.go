package plugins

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/cluster/testseed"
	"github.com/omnisales/edgerelay/relay"
)

// Whatever arguments an import gets, it returns or the guest traps. The host never fails.
func TestImportsHandleAnyArguments(t *testing.T) {
	t.Parallel()
	seed := testseed.New(t)
	r := rand.New(rand.NewPCG(seed, 0))
	h := openHost(t)
	l := h.add("echo", guest(t, "echo"), `{"a":{"b":1}}`)
	must(t, h.Prepare(t.Context(), l.Plugin))
	v, err := h.version(l.Plugin)
	must(t, err)
	in, err := v.pool.acquire(t.Context())
	must(t, err)
	defer v.pool.discard(in)
	values := []uint64{0, 1, 2, 3, 8, 65535, 65536, 65537, 131070, 131072, 1 << 24, 1<<31 - 1, 1 << 31, 1<<32 - 1, 1<<32 - 8}
	for i := range imports {
		for range 300 {
			f, stack := &imports[i], make([]uint64, 10)
			for j := range stack {
				stack[j] = values[r.IntN(len(values))]
			}
			asked := fmt.Sprint(f.name, stack[:len(f.types)])
			ended := callImport(in, f, &l, stack)
			if ended != nil && !strings.HasPrefix(ended.message, "trapped: "+f.name+" ") && f.name != "proc_exit" && !strings.HasPrefix(ended.message, "aborted") {
				t.Errorf("%s: %v", asked, ended)
			}
			noFile := strings.HasPrefix(f.name, "path_") || strings.HasPrefix(f.name, "sock_") || strings.HasPrefix(f.name, "fd_pre")
			if f.module != "edgerelay" && noFile && stack[0] != wasiBadF {
				t.Errorf("%s: %d", asked, stack[0])
			}
		}
	}
}

// callImport calls an import like a guest. It returns nil if the import has returned.
func callImport(in *instance, f *hostFunc, l *relay.ResolvedPlugin, stack []uint64) (ended *guestError) {
	c := &in.call
	c.begin(1<<40, 1<<62)
	c.fuel.Set(1 << 40)
	c.in, c.link, c.headers = event("evt_1", "{}"), l, &headers{}
	c.body = c.in.Body
	c.run = &run{}
	defer func() {
		if p := recover(); p != nil {
			ended = p.(*guestError) // any other panic is an error in the host
		}
	}()
	f.Call(c, in.guest, stack)
	return nil
}

// AssemblyScript's strings are in UTF-16, preceded by their length.
func TestAbortOfAssemblyScriptIsReported(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	h := openHost(t)
	data := func(s string) (b []byte) {
		for _, u := range utf16.Encode([]rune(s)) {
			b = append(b, byte(u), byte(u>>8))
		}
		return append([]byte{byte(len(b)), 0, 0, 0}, b...)
	}
	for _, c := range []struct {
		message, file int32
		want          string
	}{
		{4, 104, "aborted: größer 😀 in index.ts:7:9"},
		{0, 0, "aborted: without a message"},
		{204, 0, "trapped: abort was given bytes 204 to 4294967499 of a memory of 65536"},
		{-1, 0, "trapped: abort was given bytes 4294967291 to 4294967295 of a memory of 65536"},
	} {
		m := &module{imports: []string{"abort"}, functions: []function{{body: join(i32(c.message), i32(c.file), i32(7), i32(9), []byte{opCall, 0, opUnreachable})}}}
		m.data = u32(3)
		for at, b := range [][]byte{data("größer 😀"), data("index.ts"), {255, 255, 255, 255}} {
			m.data = join(m.data, []byte{0}, i32(int32(100*at)), []byte{opEnd}, name(string(b)))
		}
		found, err := h.Inspect(t.Context(), 1, m.binary(), event("evt_1", "{}"))
		if err != nil {
			t.Fatal(err)
		}
		if found.Trial.Reason != c.want {
			t.Errorf("%s, not %s", found.Trial.Reason, c.want)
		}
	}
}
