package plugins

import (
	"encoding/binary"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"sync"
	"unsafe"

	"golang.org/x/sys/unix"
)

// writtenPages finds the pages of a private file mapping that may differ from the file. It is what keeps events apart:
// DESIGN.md has the invariant.
type writtenPages struct {
	kernel *kernel
	// pages has the offsets of all pages that can be written without a page fault, or is empty if they are unknown.
	pages   []int
	watched bool   // there was a call of watch since the last update
	updates int    // number of calls of update
	entries []byte // buffer for the kernel's page map
}

// renewAfter is the number of calls after which an instance starts again without private pages. Otherwise one large
// event would make all later resets expensive.
const renewAfter = 1024

// watch runs a function that writes to the mapping. If the thread has a page fault meanwhile, the pages become unknown.
// Between two updates, the mapping must be written either only in such functions, or in none.
func (w *writtenPages) watch(write func()) {
	if len(w.pages) == 0 {
		write()
		return
	}
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	before := w.kernel.faults()
	write()
	if w.watched = true; before == 0 || w.kernel.faults() != before {
		w.pages = w.pages[:0]
	}
}

// update makes pages complete. If it returns false, the caller must drop all private pages instead, because there are
// more than most, the kernel does not report them, or renewAfter has passed.
func (w *writtenPages) update(mapping []byte, most int) bool {
	known := w.watched && len(w.pages) > 0
	w.watched = false
	w.updates++
	if w.updates%renewAfter != 0 && (known || w.readPageMap(mapping)) && len(w.pages) <= most {
		return true
	}
	w.pages = w.pages[:0]
	return false
}

// readPageMap asks the kernel for the pages, and reports whether it has answered.
func (w *writtenPages) readPageMap(mapping []byte) bool {
	size := len(mapping) / pageSize * 8
	w.pages, w.entries = w.pages[:0], slices.Grow(w.entries[:0], size)[:size]
	first := uintptr(unsafe.Pointer(&mapping[0])) / uintptr(pageSize)
	if n, err := unix.Pread(w.kernel.pageMap, w.entries, 8*int64(first)); n != size || err != nil {
		return false
	}
	for page := range size / 8 {
		// See the kernel's Documentation/admin-guide/mm/pagemap.rst.
		const present, swapped, ofFile = 1 << 63, 1 << 62, 1 << 61
		if entry := binary.NativeEndian.Uint64(w.entries[8*page:]); entry&(present|swapped) != 0 && entry&ofFile == 0 {
			w.pages = append(w.pages, page*pageSize)
		}
	}
	return true
}

// kernel is what the operating system tells about written pages.
type kernel struct {
	pageMap int          // file with the state of this process's pages; -1: none
	faults  func() int64 // returns the number of page faults of this thread; 0: unknown
	missing error        // names the features that do not work; set by verified
}

var thisKernel = sync.OnceValue(func() *kernel {
	pageMap, err := unix.Open("/proc/self/pagemap", unix.O_RDONLY|unix.O_CLOEXEC, 0)
	if err != nil {
		pageMap = -1
	}
	return kernel{pageMap: pageMap, faults: threadFaults}.verified()
})

// fastResetError returns why memory is reset in a slower way than Linux usually allows, or nil.
func fastResetError() error { return thisKernel().missing }

func threadFaults() int64 {
	var usage unix.Rusage
	if unix.Getrusage(unix.RUSAGE_THREAD, &usage) != nil {
		return 0
	}
	return int64(usage.Minflt) + int64(usage.Majflt)
}

// verified returns k without the parts that give wrong answers for a small mapping. Sandboxes and emulators may answer
// with zeros or constants instead of an error.
func (k kernel) verified() *kernel {
	working := &kernel{pageMap: -1, faults: func() int64 { return 0 }}
	image, err := mapImage(slices.Repeat([]byte{1}, 4*pageSize))
	if err != nil {
		working.missing = fmt.Errorf("create a file in memory (memfd_create): %w", err)
		return working
	}
	defer image.free()

	mapping, err := unix.Mmap(image.file, 0, 4*pageSize, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_PRIVATE)
	if err != nil {
		working.missing = fmt.Errorf("map a file in memory: %w", err)
		return working
	}
	defer func() { _ = unix.Munmap(mapping) }()

	runtime.LockOSThread()
	defer runtime.UnlockOSThread()

	// Page 0 is not used, page 1 is only read, page 2 is read and then written, and page 3 is only written.
	value := mapping[pageSize] + mapping[2*pageSize] + 1
	counted := true
	written := []int{2 * pageSize, 3 * pageSize}
	for _, at := range written {
		before := k.faults()
		mapping[at] = value
		counted = counted && k.faults() > before
	}

	if counted {
		working.faults = k.faults
	} else {
		working.missing = errors.New("getrusage does not count page faults")
	}

	if w := (writtenPages{kernel: &k}); w.readPageMap(mapping) && slices.Equal(w.pages, written) {
		working.pageMap = k.pageMap
	} else {
		working.missing = errors.Join(working.missing, errors.New("/proc/self/pagemap does not report written pages"))
	}

	return working
}
