package wasm

import (
	"slices"
	"testing"
)

// hostile returns modules of 8 MB that make checking as expensive as possible.
func hostile() map[string][]byte {
	// fill creates functions of the head and as many units as fit. Their end is unreachable.
	fill := func(m *build, t funcType, locals []ValueType, head, unit []byte) []byte {
		body := append(append(slices.Clone(head), slices.Repeat(unit, 500<<10/len(unit))...), opUnreachable)
		for range 8 << 20 / (len(body) + 100) {
			m.function(t, body, locals...)
		}
		return m.bytes()
	}
	many := slices.Repeat([]ValueType{I32}, maxResults)
	all := map[string][]byte{}
	one := func(name string, t funcType, locals []ValueType, head, unit []byte) {
		m := newBuild(opLocalGet, 0)
		m.function(funcType{many, many}, slices.Concat(slices.Repeat([]byte{opI32Const, 0}, maxResults)))
		all[name] = fill(m, t, locals, head, unit)
	}
	none := funcType{}
	one("nothing", none, nil, nil, code{opNop})
	one("operands", none, nil, nil, code{opI32Const, 0})
	one("calls of many values", none, nil, slices.Repeat([]byte{opI32Const, 0}, maxResults), code{opCall, 2})
	one("calls in dead code", none, nil, code{opReturn}, code{opCall, 2})
	one("blocks of many values", none, nil, slices.Repeat([]byte{opI32Const, 0}, maxResults), code{opBlock, 2, opEnd})
	one("branches of many values", funcType{nil, many}, nil, slices.Repeat([]byte{opI32Const, 0}, maxResults), code{opI32Const, 0, opBrIf, 0})
	one("ifs", none, nil, nil, code{opI32Const, 0, opIf, noResult, opEnd})
	one("loops", none, nil, nil, code{opLoop, noResult, opEnd})
	one("floats", none, []ValueType{F64}, nil, code{opLocalGet, 0, 0x9f, opLocalSet, 0})
	one("signs of floats", none, []ValueType{F64}, code{opLocalGet, 0}, code{0x9f, 0x99})
	one("locals", none, slices.Repeat([]ValueType{I32}, 4000), nil, code{opLocalGet, 0x80, 0x1f, opLocalSet, 0x81, 0x1f})
	table := appendU32(code{opI32Const, 0, opBrTable}, 16384)
	one("targets", none, nil, nil, append(append(code{opBlock, noResult}, append(table, make([]byte, 16385)...)...), opEnd))
	m := newBuild(opLocalGet, 0)
	names := appendU32(code{}, 1<<20)
	for range 1 << 20 {
		names = append(names, 0, 1, 'x')
	}
	var section code
	section.name("name")
	section.frame(namesOfFunctions, nil, names)
	m.custom = []code{section}
	all["names"] = m.bytes()
	m = newBuild(opLocalGet, 0)
	m.data = slices.Repeat([]code{append(appendU32(code{1}, 28), make([]byte, 28)...)}, 8<<20/segmentSize)
	all["data"] = m.bytes()
	m = newBuild(opLocalGet, 0)
	m.types = append(m.types, slices.Repeat([]funcType{{slices.Repeat([]ValueType{I32}, maxParams), many}}, maxTypes-10)...)
	all["types"] = m.bytes()
	return all
}

// Checking takes linear time and memory for any input.
func BenchmarkHostile(b *testing.B) {
	for name, module := range hostile() {
		b.Run(name, func(b *testing.B) {
			e := newBench(b)
			b.SetBytes(int64(len(module)))
			b.ReportAllocs()
			for b.Loop() {
				_, err := Rewrite(module, DefaultLimits(), e.imports)
				if err != nil && b.N == 1 {
					b.Log(err)
				}
			}
		})
	}
}
