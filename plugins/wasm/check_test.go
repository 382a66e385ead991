package wasm

import (
	"bytes"
	"slices"
	"strings"
	"testing"
)

func (b *bench) refused(t *testing.T, name string, module []byte, want string) {
	t.Helper()
	_, err := Rewrite(module, DefaultLimits(), b.imports)
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("%s: %v, want %q", name, err, want)
	}
}

// groups declares n locals of type i32.
func groups(n uint32) code { return append(appendU32(code{1}, n), I32) }

// Modules that are too large or need unsupported features are rejected with a message that their authors understand.
func TestUnsupportedModulesAreRejected(t *testing.T) {
	b := newBench(t)
	with := func(change func(m *build)) []byte {
		m := newBuild(opLocalGet, 0)
		change(m)
		return m.bytes()
	}
	body := func(ops ...byte) []byte { return newBuild(ops...).bytes() }
	valid := body(opLocalGet, 0)
	for name, c := range map[string]struct {
		module []byte
		want   string
	}{
		"nothing":                       {nil, "the file is empty"},
		"text":                          {[]byte("\ufeff(module)"), "convert it with wat2wasm"},
		"an archive":                    {[]byte("PK\x03\x04"), "is a ZIP archive"},
		"a page":                        {[]byte("\n<!DOCTYPE html>"), "is an HTML or XML page"},
		"source code":                   {[]byte("fn main() {}"), "is not WebAssembly"},
		"a later version":               {[]byte("\x00asm\x02\x00\x00\x00"), "another version than 1"},
		"for JavaScript":                {with(func(m *build) { m.imports = []funcImport{{"wbg", "__wbg_new_28c511d9baebfa89", 0}} }), "was made for JavaScript (wasm-bindgen)"},
		"for Extism":                    {with(func(m *build) { m.imports = []funcImport{{"extism:host/env", "alloc", 0}} }), "is a plugin for Extism"},
		"for Emscripten":                {with(func(m *build) { m.imports = []funcImport{{"env", "invoke_vii", 0}} }), "was made for JavaScript (Emscripten)"},
		"for Emscripten, shortened":     {with(func(m *build) { m.imports = []funcImport{{"a", "b", 0}} }), "was made for JavaScript (Emscripten)"},
		"for JavaScript, no imports":    {with(func(m *build) { m.exports = m.exports[:1]; m.export("__wbindgen_malloc", 0) }), "was made for JavaScript (wasm-bindgen)"},
		"a program":                     {with(func(m *build) { m.exports = m.exports[:1]; m.export("_start", 0) }), "is a program, not a plugin"},
		"a component":                   {[]byte("\x00asm\x0d\x00\x01\x00"), "is a WebAssembly component"},
		"too large":                     {make([]byte, 8<<20+1), "the module has 8.1 MB, the limit is 8 MB"},
		"a section of a later proposal": {append(slices.Clone(valid), 13, 0), "a section of the unknown kind 13"},
		"a section twice":               {append(slices.Clone(valid), sectionCode, 1, 0), "code section is out of order"},
		"a section cut off":             {valid[:len(valid)-1], "the module ends too early"},
		"a name that is not UTF-8":      {with(func(m *build) { m.exports[0].name = "\xff" }), "the export section has a name that is not UTF-8"},
		"an import":                     {with(func(m *build) { m.imports = []funcImport{{"env", "socket", 0}} }), `needs the function "socket" of "env", which edgerelay does not have`},
		"an import of another type":     {with(func(m *build) { m.imports = []funcImport{{"edgerelay", "input", 0}} }), `import "edgerelay.input" is declared as () -> (), and is (i32, i32) -> (i32)`},
		"our import":                    {with(func(m *build) { m.imports = []funcImport{{HostModule, HostRefuel, 0}} }), `needs the function "refuel" of "edgerelay.host"`},
		"a memory imported":             {[]byte("\x00asm\x01\x00\x00\x00\x02\x0f\x01\x03env\x06memory\x02\x00\x01"), `import "env.memory" is not a function`},
		"a reserved name":               {with(func(m *build) { m.export("edgerelay.fuel", 0) }), `export "edgerelay.fuel" is reserved`},
		"an export twice":               {with(func(m *build) { m.export("transform", 0) }), `export "transform" is there twice`},
		"no memory exported":            {with(func(m *build) { m.exports = m.exports[1:] }), `exports no memory under the name "memory"`},
		"no marker":                     {with(func(m *build) { m.exports = slices.Delete(m.exports, 1, 2) }), `does not export the function "edgerelay_abi_v1", () -> ()`},
		"no transform":                  {with(func(m *build) { m.exports = m.exports[:2] }), `does not export the function "transform", (i32) -> (i32)`},
		"another transform":             {with(func(m *build) { m.exports[2].index = 0 }), `exports "transform", but not as a function (i32) -> (i32)`},
		"another init":                  {with(func(m *build) { m.export("init", 0) }), `exports "init", but not as a function () -> (i32)`},
		"another _initialize":           {with(func(m *build) { m.export("_initialize", 1) }), `exports "_initialize", but not as a function () -> ()`},
		"SIMD":                          {body(0xfd, 0x0c), "function 1 uses SIMD"},
		"a vector local":                {with(func(m *build) { m.functions[0].locals = code{1, 1, 0x7b} }), "function 0 uses SIMD"},
		"atomics":                       {body(0xfe, 0x03, 0), "function 1 uses atomic instructions"},
		"shared memory":                 {with(func(m *build) { m.memory[0] = code{3, 1, 2} }), "the memory section has a shared memory"},
		"64-bit memory":                 {with(func(m *build) { m.memory[0] = code{4, 1} }), "the memory section has a 64-bit memory"},
		"two memories":                  {with(func(m *build) { m.memory = append(m.memory, code{0, 1}) }), "the memory section has 2 memories, the limit is 1"},
		"tail calls":                    {body(0x12, 0), "function 1 uses tail calls"},
		"exceptions":                    {body(0x08, 0), "function 1 uses exceptions"},
		"typed references":              {body(0x14, 0), "function 1 uses the opcode 0x14"},
		"garbage collection":            {with(func(m *build) { m.typ(funcType{[]ValueType{0x6d}, nil}) }), "has the value type 0x6d"},
		"extended constants":            {with(func(m *build) { m.globals = []code{{I32, 0, opI32Const, 1, opI32Const, 1, opI32Add, opEnd}} }), "global 0 has a constant expression"},
		"much memory":                   {with(func(m *build) { m.memory[0] = appendU32(code{0}, 513) }), "has 513 pages of 64 KB, the limit is 512 (see --plugin-memory-bytes)"},
		"a large table":                 {with(func(m *build) { m.tables = []code{append(code{Funcref}, appendU32(code{0}, 65537)...)} }), "table 0 has 65537 table entries, the limit is 65536"},
		"many tables":                   {with(func(m *build) { m.tables = slices.Repeat([]code{{Funcref, 0, 0}}, 17) }), "has 17 tables, the limit is 16"},
		"large tables": {with(func(m *build) {
			m.tables = slices.Repeat([]code{append(code{Funcref}, appendU32(code{0}, 40000)...)}, 2)
		}), "has 80000 table entries, the limit is 65536"},
		"a large element segment": {with(func(m *build) {
			m.elements = []code{append(appendU32(code{1, 0}, 70000), make([]byte, 70000)...)}
		}), "has 70000 entries, the limit is 65536"},
		"data outside": {with(func(m *build) { m.data = []code{{0, opI32Const, 0x7f, opEnd, 1, 'x'}} }), "data segment 0 lies outside the memory"},
		"elements outside": {with(func(m *build) {
			m.tables, m.elements = []code{{Funcref, 0, 1}}, []code{{0, opI32Const, 1, opEnd, 1, 0}}
		}), "element segment 0 lies outside its table"},
		"4 billion locals": {with(func(m *build) { m.functions[0].locals = groups(1<<32 - 1) }), "function 0 declares 4294967295 locals, the limit is 4096"},
		"4 billion locals in two": {with(func(m *build) {
			m.functions[0].locals = append(code{2}, slices.Repeat(groups(1 << 31)[1:], 2)...)
		}), "locals, the limit is 4096"},
		"a long body":      {with(func(m *build) { m.functions[0].body = make([]byte, 512<<10) }), "function 0 has 524290 bytes of code, the limit is 524288"},
		"many functions":   {with(func(m *build) { m.functions = append(m.functions, make([]built, 20000)...) }), "has 20002 functions, the limit is 20000"},
		"many results":     {with(func(m *build) { m.typ(funcType{nil, slices.Repeat([]ValueType{I32}, 33)}) }), "type 2 has 33 results, the limit is 32"},
		"deep nesting":     {body(slices.Concat(slices.Repeat([]byte{opBlock, void}, 100000), slices.Repeat([]byte{opEnd}, 100000), []byte{opLocalGet, 0})...), "function 1 nests more than 4096 blocks"},
		"a large br_table": {body(slices.Concat(code{opLocalGet, 0}, appendU32(code{opBrTable}, 1_000_000), make([]byte, 400_000))...), "has 1000000 targets of a br_table, the limit is 16384"},
		"3,000 loops with 3,000 locals": {with(func(m *build) {
			var loops code
			for i := range uint32(3000) {
				loops.op(opLoop, void)
				loops.opIndex(opLocalGet, i)
				loops.opIndex(opLocalSet, (i+1)%3000)
				loops.op(opEnd)
			}
			m.functions[0] = built{0, groups(3000), loops}
		}), "function 0 is too intricate to compile"},
	} {
		b.refused(t, name, c.module, c.want)
	}
}

// The error for a malformed function names the problem and the function.
func TestErrorNamesTheFunction(t *testing.T) {
	b := newBench(t)
	m := newBuild(opI32Const, 1, opI32Const, 2)
	m.custom = []code{append(code{4}, "name\x01\x09\x01\x01\x06main.f"...)}
	b.refused(t, "a name", m.bytes(), `function 1 ("main.f") has operands of the wrong types`)
	m.define(1, code{opLocalGet, 0})
	r, err := Rewrite(m.bytes(), DefaultLimits(), b.imports)
	if err != nil || !bytes.Contains(r.Code, []byte("\x01\x02\x06main.f")) {
		t.Errorf("%v: the name is lost", err)
	}
}

// An index that is one too high is invalid in the guest, but in the rewritten module it would refer to something that
// was added.
func TestAddedItemsCannotBeReferenced(t *testing.T) {
	b := newBench(t)
	for name, body := range map[string][]byte{
		"global.get the fuel":     {opGlobalGet, 1, 0xa7},
		"global.set the fuel":     {opI64Const, 0, opGlobalSet, 1, opLocalGet, 0},
		"global.set the stack":    {opI64Const, 0, opGlobalSet, 2, opLocalGet, 0},
		"call the host":           {opI64Const, 0, opI64Const, 0, opCall, 2, 0xa7},
		"call a helper":           {opCall, 3, opLocalGet, 0},
		"ref.func of a helper":    {opRefFunc, 2, opRefIsNull},
		"a type of ours":          {opI64Const, 0, opI64Const, 0, opI32Const, 0, opCallIndirect, 2, 0, 0xa7},
		"a block of our type":     {opBlock, 2, opUnreachable, opEnd, opDrop, opLocalGet, 0},
		"a local of ours":         {opLocalGet, 1},
		"a local that is ours":    {opF32Const, 0, 0, 0, 0, opF32Const, 0, 0, 0, 0, 0x92, 0xbc, opLocalGet, 1, 0xbc, opI32Add},
		"a label beyond":          {opLocalGet, 0, opBr, 1},
		"a table":                 {opI32Const, 0, opTableGet, 1, opRefIsNull},
		"a data segment":          {opI32Const, 0, opI32Const, 0, opI32Const, 0, opMisc, miscMemoryInit, 1, 0, opLocalGet, 0},
		"a data segment to drop":  {opMisc, miscDataDrop, 1, opLocalGet, 0},
		"an element segment":      {opI32Const, 0, opI32Const, 0, opI32Const, 0, opMisc, miscTableInit, 1, 0, opLocalGet, 0},
		"a constant global":       {opI32Const, 0, opGlobalSet, 0, opLocalGet, 0},
		"an undeclared function":  {opRefFunc, 2, opRefIsNull},
		"another memory":          {opMemorySize, 1},
		"an else without if":      {opBlock, void, opElse, opEnd, opLocalGet, 0},
		"code after the end":      {opLocalGet, 0, opEnd, opNop},
		"an alignment of 8 for 4": {opI32Const, 0, 0x28, 3, 0},
	} {
		m := newBuild(body...)
		m.globals = []code{{I32, 0, opI32Const, 0, opEnd}}
		m.tables, m.elements = []code{{Funcref, 0, 1}}, []code{{1, 0, 0}}
		m.data, m.dataCount = []code{{1, 1, 'x'}}, true
		b.refused(t, name, m.bytes(), "function 1 ")
	}
	for name, change := range map[string]func(m *build){
		"start":           func(m *build) { m.start = 2 },
		"start's type":    func(m *build) { m.start = 1 },
		"an export":       func(m *build) { m.export("x", 2) },
		"a global export": func(m *build) { m.exports = append(m.exports, export{"x", kindGlobal, 0}) },
		"an element": func(m *build) {
			m.tables, m.elements = []code{{Funcref, 0, 9}}, []code{{0, opI32Const, 0, opEnd, 1, 2}}
		},
		"a global":        func(m *build) { m.globals = []code{{Funcref, 0, opRefFunc, 2, opEnd}} },
		"a global's type": func(m *build) { m.globals = []code{{I64, 0, opI32Const, 2, opEnd}} },
		"another global":  func(m *build) { m.globals = []code{{I32, 0, opGlobalGet, 0, opEnd}} },
		"a type":          func(m *build) { m.functions[0].typ = 2 },
		"too little code": func(m *build) { m.data, m.dataCount = []code{{1, 1}}, true },
	} {
		m := newBuild(opLocalGet, 0)
		change(m)
		if _, err := Rewrite(m.bytes(), DefaultLimits(), b.imports); err == nil {
			t.Errorf("%s beyond the module's own is accepted", name)
		}
	}
}
