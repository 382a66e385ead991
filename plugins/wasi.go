package plugins

import (
	"cmp"
	"encoding/binary"
	"fmt"
)

// WASI preview 1, as far as Go, Rust and wasi-libc need it. A guest has no files, sockets, arguments or environment
// variables. Its clock stands still at the time of the attempt, from which its random numbers derive too. Output on
// stdout and stderr goes to the plugin's log.
//
// All other functions of the interface can be imported too, because libraries import them without calling them. They
// return an error: there is no such file.

// WASI error numbers, and one file type.
const (
	wasiOK     = 0
	wasiBadF   = 8
	wasiInval  = 28
	wasiNoSys  = 52
	wasiSeek   = 70
	charDevice = 2
)

// initTime is the time during the initialization, when there is no event. It is one second after the start of 1970,
// because Go treats zero as a broken clock.
const initTime = 1

func wasi() []hostFunc {
	list := []hostFunc{
		{name: "args_get", types: "ii", call: fixed(wasiOK)},
		{name: "args_sizes_get", types: "ii", call: noSizes("args_sizes_get")},
		{name: "environ_get", types: "ii", call: fixed(wasiOK)},
		{name: "environ_sizes_get", types: "ii", call: noSizes("environ_sizes_get")},
		{name: "clock_res_get", types: "ii", call: clockRes},
		{name: "clock_time_get", types: "iIi", call: clockTime},
		{name: "random_get", types: "ii", call: randomGet},
		{name: "sched_yield", types: "", call: fixed(wasiOK)},
		{name: "poll_oneoff", types: "iiii", call: poll},
		{name: "fd_close", types: "i", call: standard(wasiOK)},
		{name: "fd_fdstat_get", types: "ii", call: describe("fd_fdstat_get", 24, 0, 8)},
		{name: "fd_fdstat_set_flags", types: "ii", call: standard(wasiOK)},
		{name: "fd_filestat_get", types: "ii", call: describe("fd_filestat_get", 64, 16, 0)},
		{name: "fd_read", types: "iiii", call: fdRead},
		{name: "fd_seek", types: "iIii", call: standard(wasiSeek)},
		{name: "fd_tell", types: "ii", call: standard(wasiSeek)},
		{name: "fd_write", types: "iiii", call: fdWrite},
		{name: "proc_raise", types: "i", call: fixed(wasiNoSys)},
	}
	for _, f := range [...][2]string{ // functions that need a file
		{"fd_advise", "iIIi"}, {"fd_allocate", "iII"}, {"fd_datasync", "i"}, {"fd_fdstat_set_rights", "iII"},
		{"fd_filestat_set_size", "iI"}, {"fd_filestat_set_times", "iIIi"}, {"fd_pread", "iiiIi"}, {"fd_prestat_get", "ii"},
		{"fd_prestat_dir_name", "iii"}, {"fd_pwrite", "iiiIi"}, {"fd_readdir", "iiiIi"}, {"fd_renumber", "ii"}, {"fd_sync", "i"},
		{"path_create_directory", "iii"}, {"path_filestat_get", "iiiii"}, {"path_filestat_set_times", "iiiiIIi"},
		{"path_link", "iiiiiii"}, {"path_open", "iiiiiIIii"}, {"path_readlink", "iiiiii"}, {"path_remove_directory", "iii"},
		{"path_rename", "iiiiii"}, {"path_symlink", "iiiii"}, {"path_unlink_file", "iii"},
		{"sock_accept", "iii"}, {"sock_recv", "iiiiii"}, {"sock_send", "iiiii"}, {"sock_shutdown", "ii"},
	} {
		list = append(list, hostFunc{name: f[0], types: f[1], call: fixed(wasiBadF)})
	}
	for i := range list {
		list[i].module, list[i].results = "wasi_snapshot_preview1", "i"
	}
	return append(list, hostFunc{"wasi_snapshot_preview1", "proc_exit", "i", "", procExit})
}

// fixed returns a function that always returns the same error number.
func fixed(errno uint64) func(*invocation, []uint64) {
	return func(c *invocation, stack []uint64) {
		c.charge(0)
		stack[0] = errno
	}
}

// standard returns a function that accepts stdin, stdout and stderr. No other files are open.
func standard(errno uint64) func(*invocation, []uint64) {
	return func(c *invocation, stack []uint64) {
		c.charge(0)
		if isStandard(stack[0]) {
			stack[0] = errno
		} else {
			stack[0] = wasiBadF
		}
	}
}

func isStandard(file uint64) bool { return uint32(file) <= 2 }

// noSizes returns a function that reports no arguments or variables.
func noSizes(name string) func(*invocation, []uint64) {
	return func(c *invocation, stack []uint64) {
		c.charge(0)
		clear(c.memoryAt(name, stack[0], 4))
		clear(c.memoryAt(name, stack[1], 4))
		stack[0] = wasiOK
	}
}

// wallClock is the id of the clock that shows the date. The other clocks only measure durations.
const wallClock = 0

// timeOn returns the time on a clock in nanoseconds.
func (c *invocation) timeOn(clock uint32) int64 {
	switch {
	case c.in == nil:
		return initTime * 1e9
	case clock == wallClock && c.link.Plugin.AttemptClock:
		return c.readAttemptAt() * 1e6
	}

	// Go's runtime reads the monotonic clock by itself. With the attempt's time there, no result could be shared.
	return c.in.CreatedAt * 1e9
}

// readAttemptAt returns the time of the attempt in Unix milliseconds, and notes that the result depends on it.
func (c *invocation) readAttemptAt() int64 {
	c.usesAttemptAt = true
	return cmp.Or(c.in.AttemptAt, c.in.CreatedAt*1000)
}

func clockRes(c *invocation, stack []uint64) {
	c.charge(0)
	binary.LittleEndian.PutUint64(c.memoryAt("clock_res_get", stack[1], 8), 1e6)
	stack[0] = wasiOK
}

func clockTime(c *invocation, stack []uint64) {
	c.charge(0)
	binary.LittleEndian.PutUint64(c.memoryAt("clock_time_get", stack[2], 8), uint64(c.timeOn(uint32(stack[0]))))
	stack[0] = wasiOK
}

func randomGet(c *invocation, stack []uint64) {
	const step = 64 << 10 // bytes between two checks of the budget
	for to := c.memoryAt("random_get", stack[0], stack[1]); len(to) > 0; {
		n := min(len(to), step)
		c.charge(2 * n * bytesPerFuel)
		_, _ = c.randomSource().Read(to[:n]) // never fails
		to = to[n:]
	}
	stack[0] = wasiOK
}

// poll reports that everything the guest waits for has happened, because nothing else ever will.
func poll(c *invocation, stack []uint64) {
	const subscription, event = 48, 32
	n := uint64(uint32(stack[2]))
	if n == 0 {
		c.charge(0)
		stack[0] = wasiInval
		return
	}
	asked := c.memoryAt64("poll_oneoff", stack[0], n*subscription)
	answers := c.memoryAt64("poll_oneoff", stack[1], n*event)
	c.charge(len(asked) * bytesPerFuel)
	for i := range int(n) {
		sub, ev := asked[i*subscription:], answers[i*event:][:event]
		clear(ev)
		copy(ev[:8], sub[:8]) // the guest's own value
		ev[10] = sub[8]       // kind of event
	}
	binary.LittleEndian.PutUint32(c.memoryAt("poll_oneoff", stack[3], 4), uint32(n))
	stack[0] = wasiOK
}

// describe returns a function that describes stdin, stdout and stderr as character devices that can be read and
// written.
func describe(name string, size uint64, typeAt, rightsAt int) func(*invocation, []uint64) {
	return func(c *invocation, stack []uint64) {
		c.charge(0)
		to := c.memoryAt(name, stack[1], size)
		if !isStandard(stack[0]) {
			stack[0] = wasiBadF
			return
		}
		clear(to)
		to[typeAt] = charDevice
		if rightsAt > 0 {
			to[rightsAt] = 1<<1 | 1<<6
		}
		stack[0] = wasiOK
	}
}

// fdRead reads from stdin, which is empty.
func fdRead(c *invocation, stack []uint64) {
	c.charge(0)
	size := c.memoryAt("fd_read", stack[3], 4)
	if uint32(stack[0]) != 0 {
		stack[0] = wasiBadF
		return
	}
	clear(size)
	stack[0] = wasiOK
}

func fdWrite(c *invocation, stack []uint64) {
	size := c.memoryAt("fd_write", stack[3], 4)
	vectors := c.memoryAt64("fd_write", stack[1], uint64(uint32(stack[2]))*8)
	if !isStandard(stack[0]) || uint32(stack[0]) == 0 {
		c.charge(0)
		stack[0] = wasiBadF
		return
	}
	total := uint32(0)
	for ; len(vectors) > 0; vectors = vectors[8:] {
		ptr, n := binary.LittleEndian.Uint32(vectors), binary.LittleEndian.Uint32(vectors[4:])
		text := c.memoryAt("fd_write", uint64(ptr), uint64(n))
		c.charge(len(text))
		c.write(int(uint32(stack[0]))-1, text)
		total += n
	}
	binary.LittleEndian.PutUint32(size, total)
	stack[0] = wasiOK
}

func procExit(_ *invocation, stack []uint64) {
	panic(&guestError{message: fmt.Sprintf("exited with code %d", uint32(stack[0])), crashed: true})
}
