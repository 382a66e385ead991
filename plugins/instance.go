package plugins

import (
	"context"
	"fmt"
	"reflect"
	"time"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/api"
	"github.com/tetratelabs/wazero/experimental"

	"github.com/omnisales/edgerelay/plugins/wasm"
	"github.com/omnisales/edgerelay/relay"
)

// instance is a guest that is ready for an event. Only one goroutine uses it at a time.
type instance struct {
	code      *compiledModule
	guest     api.Module
	transform api.Function
	globals   []api.MutableGlobal
	argument  [1]uint64
	stack     int // index of the field of transform that holds its stack, or -1
	call      invocation
	elapsed   time.Duration // duration of the last call
	engine    *wasm.Module  // the engine that runs the script; nil if the guest is not a script
	startFuel int64         // fuel for creating it, if it serves only one call
}

// instantiate creates an instance and runs its start function. The invocation keeps the rest of the budget for the
// initialization. patience multiplies the time limit.
func (c *compiledModule) instantiate(patience time.Duration) (in *instance, err error) {
	defer guard(&err)
	memory, err := newGuestMemory(c.module.MemoryMin<<16, c.module.MemoryMax<<16)
	if err != nil {
		return nil, &guestError{message: err.Error(), nodeFailed: true}
	}
	in = &instance{code: c}
	in.call = invocation{Context: context.Background(), memory: memory, now: c.host.now, maxOutput: c.host.maxOutput}
	in.call.host = c.host
	in.call.owner = c.owner
	in.call.aborted = &c.host.closed
	in.call.begin(initBudgetFactor*c.host.limits.Fuel, c.host.now()+patience*initBudgetFactor*c.host.wallClock())
	ctx := experimental.WithMemoryAllocator(&in.call, experimental.MemoryAllocatorFunc(func(uint64, uint64) experimental.LinearMemory { return memory }))
	c.starting.Lock()
	defer c.starting.Unlock()
	in.guest, err = c.runtime.InstantiateModule(ctx, c.compiled, wazero.NewModuleConfig().WithName("").WithStartFunctions())
	if err != nil {
		memory.Free() // wazero does not free it on errors
		return nil, guestErrorOf(err)
	}
	in.call.bind(in.guest)
	for _, name := range c.module.Globals {
		in.globals = append(in.globals, in.guest.ExportedGlobal(name).(api.MutableGlobal))
	}
	in.transform, in.stack = in.guest.ExportedFunction("transform"), -1
	if field, ok := reflect.TypeOf(in.transform).Elem().FieldByName("stack"); ok {
		in.stack = field.Index[0]
	}
	return in, nil
}

// initialise runs _initialize and init with the rest of the budget.
func (in *instance) initialise(c *compiledModule) error {
	if c.module.Initialize {
		if err := in.guest.ExportedFunction("_initialize").CallWithStack(&in.call, nil); err != nil {
			return in.crashOf(err)
		}
	}
	if !c.module.Init {
		return nil
	}
	return in.runInit()
}

// runInit runs init.
func (in *instance) runInit() error {
	if err := in.guest.ExportedFunction("init").CallWithStack(&in.call, in.argument[:]); err != nil {
		return in.crashOf(err)
	}
	if code := int32(in.argument[0]); code != 0 {
		f := &guestError{message: fmt.Sprintf("returned %d from init", code)}
		if in.call.reason != "" {
			f.message += ": " + in.call.reason
		}
		return f
	}
	return nil
}

// snapshot is the state to which a guest is restored after every call.
type snapshot struct {
	image   *memoryImage
	globals []uint64
}

// snapshot copies the guest's state. asFile allows the copy to be an in-memory file.
func (in *instance) snapshot(asFile bool) *snapshot {
	s := &snapshot{image: newMemoryImage(in.call.memory.bytes(), asFile)}
	for _, g := range in.globals {
		s.globals = append(s.globals, g.Get())
	}
	return s
}

// snapshotOver is snapshot for the state after more initialization. Both snapshots share what has not changed.
func (in *instance) snapshotOver(s *snapshot, asFile bool) *snapshot {
	layered := &snapshot{image: s.image.over(in.call.memory.bytes(), asFile)}
	for _, g := range in.globals {
		layered.globals = append(layered.globals, g.Get())
	}
	return layered
}

// restore resets the instance to the snapshot and reports whether that was possible.
func (in *instance) restore(s *snapshot) bool {
	if len(in.call.memory.bytes()) != s.image.length() {
		return false // the memory has grown
	}
	for i, g := range in.globals {
		g.Set(s.globals[i])
	}
	in.trimStack()
	return s.image.restore(in.call.memory) == nil
}

// keptStack is the maximum stack size of an idle instance, in bytes.
const keptStack = 128 << 10

// trimStack releases a stack that a deep call has enlarged. wazero keeps the stack in the function, where no memory
// limit applies to it. The field is private, so TestStackIsReleasedAfterADeepCall checks that it is still found.
func (in *instance) trimStack() {
	if in.stack < 0 {
		return
	}

	// The compiler's stack is a []byte. The interpreter's is a []uint64, which is empty between calls.
	stack := reflect.ValueOf(in.transform).Elem().Field(in.stack)
	size := stack.Cap() * int(stack.Type().Elem().Size())
	if size > keptStack {
		in.transform = in.guest.ExportedFunction("transform")
	}
}

func (in *instance) close() {
	_ = in.guest.Close(context.Background()) // frees the memory; there is nothing else to close
}

// run calls transform for an event, within a budget, and fills step. If it returns an error, the instance must not be
// used again.
func (in *instance) run(fuel int64, wall time.Duration, step *relay.PluginStep) (decision int32, f *guestError) {
	c := &in.call
	start := c.now()
	c.begin(fuel, start+wall)
	first := min(fuel, fuelChunk)
	c.remaining -= first
	c.fuel.Set(uint64(first))
	in.argument[0] = uint64(len(c.body))
	c.memory.watch(func() {
		if err := in.transform.CallWithStack(c, in.argument[:]); err != nil {
			f = in.crashOf(err)
		}
	})
	step.Fuel = in.startFuel + c.end(fuel)
	step.Memory = int64(len(c.memory.bytes()))
	step.Logs = append(step.Logs, c.logs...)
	in.elapsed = c.now() - start
	step.DurationUS = in.elapsed.Microseconds()
	return int32(in.argument[0]), f
}

// grow enlarges the memory to the size of the snapshot.
func (in *instance) grow(size int) bool {
	more := size - len(in.call.memory.bytes())
	if more <= 0 {
		return more == 0
	}
	_, ok := in.guest.Memory().Grow(uint32(more >> 16))
	return ok
}
