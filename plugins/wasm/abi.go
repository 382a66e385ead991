package wasm

import (
	"errors"
	"fmt"
	"slices"
)

// abi lists the functions that a guest exports. The host's side of the ABI is the list of imports.
var abi = []struct {
	name     string
	typ      funcType
	required bool
}{
	{"edgerelay_abi_v1", funcType{}, true},
	{"transform", funcType{[]ValueType{I32}, []ValueType{I32}}, true},
	{"_initialize", funcType{}, false},
	{"init", funcType{nil, []ValueType{I32}}, false},
}

func (s *source) checkABI() error {
	if e, there := s.export("memory"); !there || e.kind != kindMemory {
		return errors.New("the module exports no memory under the name \"memory\"")
	}
	for _, a := range abi {
		e, there := s.export(a.name)
		if !there && !a.required {
			continue
		}
		if _, program := s.export("_start"); !there && program {
			return errors.New("the module is a program, not a plugin: it lacks the functions edgerelay_abi_v1 and transform. " + newPluginHint)
		}
		if !there {
			for _, e := range s.exports {
				if err := foreign(e.name); err != nil {
					return err
				}
			}
			return fmt.Errorf("the module does not export the function %q, %v", a.name, a.typ)
		}
		t, ok := s.typeOf(uint64(e.index))
		if e.kind != kindFunction || !ok || !t.equal(a.typ) {
			return fmt.Errorf("the module exports %q, but not as a function %v", a.name, a.typ)
		}
	}
	return nil
}

func (s *source) export(name string) (export, bool) {
	i := slices.IndexFunc(s.exports, func(e export) bool { return e.name == name })
	if i < 0 {
		return export{}, false
	}
	return s.exports[i], true
}

// module returns the description of the module for the host.
func (s *source) module(code []byte) *Module {
	m := &Module{Code: code, SingleUse: s.singleUse, MemoryMin: int(s.memory[0].min), MemoryMax: int(s.memory[0].max)}
	for _, e := range s.exports {
		m.Exports = append(m.Exports, e.name)
	}
	slices.Sort(m.Exports)
	for _, im := range s.imports {
		m.Imports = append(m.Imports, im.module+"."+im.name)
	}
	for i, g := range s.globals {
		if g.mutable {
			m.Globals = append(m.Globals, globalName(i))
		}
	}
	_, m.Initialize = s.export("_initialize")
	_, m.Init = s.export("init")
	return m
}
