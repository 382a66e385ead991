// Package wasm checks uploaded WebAssembly modules and rewrites them, so that the work and the stack of every call are
// limited. This needs no support by the engine: the rewritten module counts both itself, and calls the host when either
// runs out.
//
// Rewrite is a pure function, takes time linear in the module's size, and never panics. A module that it accepts
// behaves as before, except that every call ends.
package wasm

// HostModule and HostRefuel name a function that a rewritten module imports in addition to the guest's own imports. Its
// type is (fuel i64, stack i64) -> i64.
//
// It is called when the instance's fuel or stack has fallen below zero. If stack is negative, the guest's calls are
// nested too deeply. Otherwise the guest needs fuel, and -fuel is how much it has used in advance. The result is the
// fuel until the next call. To end the guest, the host panics, and its caller gets an error. A unit of fuel takes 0.2
// to 0.3 ns on a current processor, and more if memory is not cached.
const (
	HostModule = "edgerelay.host"
	HostRefuel = "refuel"
)

// A rewritten module exports these mutable i64 globals in addition to the guest's exports. The host sets them before
// each call. A start function runs before the host can do that: it starts without fuel, so it requests some, and with
// InitialStackBytes.
const (
	FuelGlobal  = "edgerelay.fuel"
	StackGlobal = "edgerelay.stack" // in bytes; the estimate is never too low

	// InitialStackBytes lets Go's encoding/json decode the deepest body that a node accepts. It counts for 43 KB with
	// each of the 512 levels.
	InitialStackBytes = 24 << 20
)

// ReservedPrefix is the prefix of export names that only rewritten modules may use.
const ReservedPrefix = "edgerelay."

// Limits restricts what a module may contain. Values up to and including the limit are allowed.
type Limits struct {
	ModuleBytes   int
	MemoryPages   int // of 64 KB
	Functions     int
	Locals        int // per function, including parameters
	BodyBytes     int // of one function's code
	Nesting       int // nested blocks in a function
	BranchTargets int
	TableEntries  int // in all tables together
}

// DefaultLimits returns the limits that a host uses by default.
func DefaultLimits() Limits {
	return Limits{
		ModuleBytes:   8 << 20,
		MemoryPages:   32 << 20 >> 16,
		Functions:     20_000,
		Locals:        4096,
		BodyBytes:     512 << 10,
		Nesting:       4096,
		BranchTargets: 16384,
		TableEntries:  65536,
	}
}

// MaxLimits returns the highest limits that a host can be configured with.
func MaxLimits() Limits {
	l := DefaultLimits()
	l.ModuleBytes, l.MemoryPages = 32<<20, 128<<20>>16
	return l
}

// A ValueType is a type as encoded in the binary format, and in wazero's api.ValueType.
type ValueType = byte

// Value types that a guest may use. Vectors are not supported.
const (
	I32       ValueType = 0x7f
	I64       ValueType = 0x7e
	F32       ValueType = 0x7d
	F64       ValueType = 0x7c
	Funcref   ValueType = 0x70
	Externref ValueType = 0x6f
)

type Import struct {
	Module, Name    string
	Params, Results []ValueType
}

// Module is a checked and rewritten module.
type Module struct {
	Code    []byte   // the module in binary format
	Exports []string // exports of the original module, sorted
	Imports []string // imports of the original module, as "module.name"

	// Globals are the names under which all mutable globals of the guest are exported, so that the host can save and
	// restore them.
	Globals []string
	// SingleUse means that the guest changes tables or drops segments, which a snapshot does not contain. An instance
	// can only be used for one call.
	SingleUse bool

	MemoryMin, MemoryMax int // in pages

	Initialize, Init bool // whether it exports _initialize and init
}

// Rewrite checks a module and returns the rewritten one. imports lists the functions that it may import. Errors are
// sentences for the person who uploaded the module.
func Rewrite(module []byte, limits Limits, imports []Import) (*Module, error) {
	s, err := decode(module, limits, imports)
	if err != nil {
		return nil, err
	}
	if err := s.checkABI(); err != nil {
		return nil, err
	}
	code, err := s.encode()
	if err != nil {
		return nil, err
	}
	return s.module(code), nil
}
