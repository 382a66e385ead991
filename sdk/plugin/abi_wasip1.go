package plugin

import (
	"encoding/json"
	"runtime"
	"unsafe"
)

//go:wasmimport edgerelay input
func hostInput(at unsafe.Pointer, size uint32) int32

//go:wasmimport edgerelay output
func hostOutput(body string)

//go:wasmimport edgerelay config
func hostConfig(key string, at unsafe.Pointer, size uint32) int32

//go:wasmimport edgerelay meta
func hostMeta(key string, at unsafe.Pointer, size uint32) int32

//go:wasmimport edgerelay header_get
func hostHeaderGet(name string, at unsafe.Pointer, size uint32) int32

//go:wasmimport edgerelay header_set
func headerSet(name, value string) int32

//go:wasmimport edgerelay log
func log(level Level, line string)

//go:wasmimport edgerelay fail
func hostFail(reason string)

//go:wasmimport edgerelay output_raw
func outputRaw(contentType, body string) int32

//go:wasmimport edgerelay method_set
func methodSet(method string) int32

//go:wasmimport edgerelay path_set
func pathSet(path string) int32

//go:wasmimport edgerelay hash
func hostHash(algorithm int32, data string, at *[32]byte, size uint32) int32

//go:wasmimport edgerelay hmac
func hostHMAC(algorithm int32, key, data string, at *[32]byte, size uint32) int32

//go:wasmimport edgerelay attempt_at
func attemptAt() int64

//go:wasmexport edgerelay_abi_v1
func abi() {}

// spareHeap is the free memory with which a call starts. It is enough for most events.
const spareHeap = 512 << 10

// spare keeps the compiler from removing the allocation in prepare.
var spare []byte

// prepare runs after all init functions of the plugin. Every call starts from the state that it leaves.
//
//go:wasmexport init
func prepare() int32 {
	// An instance whose memory grows in a call is not used again, so the heap grows now.
	spare = make([]byte, spareHeap)
	spare = nil

	// This also ends a collection that an init function has started, which every call would otherwise continue.
	runtime.GC()

	warmUpJSON()
	return 0
}

// warmUpJSON lets encoding/json fill its caches and pools, which each call would otherwise fill again.
func warmUpJSON() {
	type sample struct {
		Text   string          `json:"text"`
		Number float64         `json:"number,omitempty"`
		Count  int             `json:"count"`
		Flag   bool            `json:"flag"`
		List   []string        `json:"list"`
		Raw    json.RawMessage `json:"raw"`
	}
	const text = `{"text":"a","number":1.5,"count":1,"flag":true,"list":["b"],"raw":{"c":null}}`
	for _, v := range []any{new(sample), new(map[string]any), new(map[string]json.RawMessage)} {
		_ = json.Unmarshal([]byte(text), v) // only the side effects matter
		_, _ = json.Marshal(v)
	}
}

//go:wasmexport transform
func transform(size uint32) int32 {
	// Without this call the garbage collector would never run: its goroutine runs only when this one yields, and a call
	// ends before it blocks.
	runtime.Gosched()
	body := make([]byte, size)
	hostInput(unsafe.Pointer(unsafe.SliceData(body)), size)
	r := call(body)
	switch r.code {
	case output:
		hostOutput(r.text)
	case raw:
		r.code = output
	case drop, fail:
		hostFail(r.text)
	}
	return r.code - unchanged
}

// read gets a value from the host. If the value does not fit into the buffer, it calls get again with a larger one.
func read(get func(string, unsafe.Pointer, uint32) int32, key string) ([]byte, bool) {
	b := make([]byte, 256)
	n := get(key, unsafe.Pointer(unsafe.SliceData(b)), uint32(len(b)))
	if int(n) > len(b) {
		b = make([]byte, n)
		n = get(key, unsafe.Pointer(unsafe.SliceData(b)), uint32(len(b)))
	}
	return b[:max(n, 0)], n >= 0
}

func config(key string) ([]byte, bool)     { return read(hostConfig, key) }
func meta(key string) ([]byte, bool)       { return read(hostMeta, key) }
func headerGet(name string) ([]byte, bool) { return read(hostHeaderGet, name) }

func hash(data []byte) []byte {
	var sum [32]byte
	hostHash(256, string(data), &sum, 32)
	return sum[:]
}

func mac(key, data []byte) []byte {
	var sum [32]byte
	hostHMAC(256, string(key), string(data), &sum, 32)
	return sum[:]
}
