package servertest

import (
	"encoding/binary"
	"slices"
	"testing"
)

// Module returns a plugin of testdata or of package examples. echo returns its input, set_field sets data.status, and
// probe does what its configuration says.
func Module(t testing.TB, name string) string {
	t.Helper()
	switch name {
	case "large_orders", "redact", "set_field":
		return ReadFile(t, "plugins/examples/"+name+".wasm")
	}
	return ReadFile(t, "testdata/plugins/"+name+".wasm")
}

// Push uploads a module.
func (a API) Push(t testing.TB, query, module string, headers ...string) *Response {
	t.Helper()
	return a.Ask(t, "POST", "/api/plugins?"+query, module, append(headers, "Content-Type: application/wasm")...)
}

// Pushed uploads a Module under a name, and returns the new version.
func (a API) Pushed(t testing.TB, name, file string, headers ...string) map[string]any {
	t.Helper()
	r := a.Push(t, "name="+name, Module(t, file), headers...)
	if r.Status != 201 {
		t.Fatalf("push %s: %d %s", name, r.Status, r.Raw)
	}
	return r.Object(t)
}

// Guest returns a module whose function transform has this body and this number of locals besides its parameter. salt
// makes the module different from others.
func Guest(locals, salt int, body ...byte) string {
	sized := func(b []byte) []byte { return append(binary.AppendUvarint(nil, uint64(len(b))), b...) }
	code := append(binary.AppendUvarint([]byte{1}, uint64(locals)), 0x7f, 0x41)
	code = append(binary.AppendUvarint(code, uint64(salt)<<7|1), 0x1a) // a constant, dropped
	code = slices.Concat([]byte{2, 2, 0, 0x0b}, sized(slices.Concat(code, body, []byte{0x41, 0, 0x0b})))
	return "\x00asm\x01\x00\x00\x00" + "\x01\x09\x02\x60\x00\x00\x60\x01\x7f\x01\x7f" + "\x03\x03\x02\x00\x01" + "\x05\x03\x01\x00\x01" +
		"\x07\x29\x03\x06memory\x02\x00\x10edgerelay_abi_v1\x00\x00\x09transform\x00\x01" + "\x0a" + string(sized(code))
}
