package plugins

import (
	"bytes"
	"encoding/binary"
	"slices"
)

// module is a hand-written guest, of a kind that no compiler would produce.
type module struct {
	imports   []string   // names of host functions; function i is imports[i]
	functions []function // numbered from len(imports); the first is transform, of type (i32) -> i32
	start     int        // index in functions of the start function; 0: none
	init      []byte     // body of init; nil: none
	tables    []byte     // contents of the section, including the count
	memory    []byte     // nil: one page
	globals   []byte
	elements  []byte
	data      []byte
}

// function is a function without parameters and results, except for transform.
type function struct {
	locals []byte // declarations; nil: none
	body   []byte // without the final end instruction
}

// Instructions that the tests use.
const (
	opUnreachable, opBlock, opLoop, opEnd, opBr, opBrTable, opReturn, opCall, opDrop = 0x00, 0x02, 0x03, 0x0b, 0x0c, 0x0e, 0x0f, 0x10, 0x1a
	opLocalGet, opLocalSet, opGlobalGet, opGlobalSet, opTableGet, opTableSet         = 0x20, 0x21, 0x23, 0x24, 0x25, 0x26
	opLoad8, opStore8, opMemoryGrow, opConst, opAdd, opXor, opShl                    = 0x2d, 0x3a, 0x40, 0x41, 0x6a, 0x73, 0x74
	opRefNull, opRefIsNull, opRefFunc                                                = 0xd0, 0xd1, 0xd2
	void, funcref, i32Type                                                           = 0x40, 0x70, 0x7f
)

func u32(n int) []byte { return binary.AppendUvarint(nil, uint64(n)) }

// i32 returns an i32.const instruction.
func i32(n int32) []byte {
	out := []byte{opConst}
	for {
		b := byte(n & 0x7f)
		if n >>= 7; n == 0 && b&0x40 == 0 || n == -1 && b&0x40 != 0 {
			return append(out, b)
		}
		out = append(out, b|0x80)
	}
}

func join(parts ...[]byte) []byte { return bytes.Join(parts, nil) }

func name(s string) []byte { return append(u32(len(s)), s...) }

// forever repeats a body that leaves nothing on the stack.
func forever(body ...[]byte) []byte {
	return join([]byte{opLoop, void}, join(body...), []byte{opBr, 0, opEnd, opUnreachable})
}

// callFirst calls the first import and drops its result.
func callFirst(args ...int32) (body []byte) {
	for _, n := range args {
		body = join(body, i32(n))
	}
	return join(body, []byte{opCall, 0, opDrop})
}

// dataSegment returns a data section that puts text at address 0.
func dataSegment(text string) []byte {
	return join(u32(1), []byte{0}, i32(0), []byte{opEnd}, name(text))
}

// binary returns the module in binary format.
func (m *module) binary() []byte {
	out := []byte("\x00asm\x01\x00\x00\x00")
	section := func(id byte, content []byte) {
		if content != nil {
			out = join(out, []byte{id}, u32(len(content)), content)
		}
	}
	// Types: 0 is () -> (), 1 transform's, 2 init's, then one for each import.
	types := []byte{0x60, 0, 0, 0x60, 1, i32Type, 1, i32Type, 0x60, 0, 1, i32Type}
	var imported []byte
	for i, n := range m.imports {
		f := imports[slices.IndexFunc(imports, func(f hostFunc) bool { return f.name == n })]
		params, results := valueTypes(f.types), valueTypes(f.results)
		types = join(types, []byte{0x60}, u32(len(params)), params, u32(len(results)), results)
		imported = join(imported, name(f.module), name(f.name), []byte{0}, u32(3+i))
	}
	section(1, join(u32(3+len(m.imports)), types))
	section(2, join(u32(len(m.imports)), imported))
	functions := append(slices.Clip(m.functions), function{}) // the ABI marker
	kinds := append([]byte{1}, make([]byte, len(functions)-1)...)
	if m.init != nil {
		functions, kinds = append(functions, function{body: m.init}), append(kinds, 2)
	}
	section(3, join(u32(len(functions)), kinds))
	section(4, m.tables)
	if m.memory == nil {
		m.memory = []byte{1, 0, 1}
	}
	section(5, m.memory)
	section(6, m.globals)
	first := len(m.imports)
	exports := join(name("memory"), []byte{2, 0}, name("transform"), []byte{0}, u32(first), name("edgerelay_abi_v1"), []byte{0}, u32(first+len(m.functions)))
	if m.init != nil {
		exports = join(exports, name("init"), []byte{0}, u32(first+len(functions)-1))
	}
	section(7, append(u32(3+(len(functions)-len(m.functions)-1)), exports...))
	if m.start > 0 {
		section(8, u32(first+m.start))
	}
	section(9, m.elements)
	code := u32(len(functions))
	for _, f := range functions {
		locals := f.locals
		if locals == nil {
			locals = []byte{0}
		}
		code = join(code, u32(len(locals)+len(f.body)+1), locals, f.body, []byte{opEnd})
	}
	section(10, code)
	section(11, m.data)
	return out
}

// answer returns a transform function that returns a code.
func answer(code int32) function { return function{body: i32(code)} }
