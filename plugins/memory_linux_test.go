package plugins

import (
	"bytes"
	"encoding/binary"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"unsafe"

	"golang.org/x/sys/unix"
)

const testPages = 256

// mappedMemory is a guest's memory with an image that has a base.
type mappedMemory struct {
	*guestMemory
	t     *testing.T
	image *memoryImage
	want  []byte
}

func newMappedMemory(t *testing.T, k *kernel, asFile bool) *mappedMemory {
	want := make([]byte, testPages*pageSize)
	_, _ = rand.NewChaCha8([32]byte{}).Read(want[len(want)/2:]) // the first half is a hole in the file
	base := newMemoryImage(want, true)
	t.Cleanup(base.free)
	for _, page := range []int{0, 2, 3, 4, 5, 40, 41, 52, 53, 120, 127, 128, 130, 200, 201, 202, testPages - 1} {
		want[page*pageSize+page]++
	}
	m := &mappedMemory{t: t, image: base.over(want, asFile), want: want}
	t.Cleanup(m.image.free)
	if m.image.hasFile() != asFile || len(m.image.spans) != 9 {
		t.Fatalf("the image has the file %d and the spans %v", m.image.file, m.image.spans)
	}
	var err error
	m.guestMemory, err = newGuestMemory(len(want), len(want))
	must(t, err)
	t.Cleanup(m.Free)
	m.written.kernel = k
	must(t, m.image.restore(m.guestMemory))
	return m
}

// call writes to pages as a guest does, and checks that the memory is restored.
func (m *mappedMemory) call(pages ...int) {
	m.t.Helper()
	m.watch(func() {
		for _, page := range pages {
			m.bytes()[page*pageSize+page]++
			runtime.Gosched() // the goroutine could continue on another thread
		}
	})
	if err := m.image.restore(m.guestMemory); err != nil || !bytes.Equal(m.bytes(), m.want) {
		m.t.Errorf("the memory is not restored after writing to the pages %v: %v", pages, err)
	}
}

// randomCalls mostly writes to the same pages, sometimes to new ones, and rarely to more than an instance keeps.
func (m *mappedMemory) randomCalls(seed uint64, between func(r *rand.Rand)) {
	r := rand.New(rand.NewPCG(seed, 0))
	for call := 0; call < 150 && !m.t.Failed(); call++ {
		switch between(r); {
		case call%50 == 49:
			m.call(r.Perm(testPages)...)
		case r.IntN(3) == 0:
			m.call(3, r.IntN(testPages), 201)
		default:
			m.call(3, 201)
		}
	}
}

func TestMemoryIsRestoredWhileGoroutinesChangeThreads(t *testing.T) {
	var callers sync.WaitGroup
	for seed := range uint64(6) {
		m := newMappedMemory(t, thisKernel(), seed%2 == 0)
		callers.Go(func() { m.randomCalls(seed, func(*rand.Rand) {}) })
	}
	callers.Wait()
}

func TestMemoryIsRestoredWhileTheKernelMovesPages(t *testing.T) {
	advice := []int{unix.MADV_PAGEOUT, unix.MADV_COLD, unix.MADV_MERGEABLE, unix.MADV_UNMERGEABLE, unix.MADV_HUGEPAGE,
		unix.MADV_COLLAPSE, unix.MADV_POPULATE_READ, unix.MADV_WILLNEED}
	m := newMappedMemory(t, thisKernel(), true)
	m.randomCalls(1, func(r *rand.Rand) {
		_ = unix.Madvise(m.bytes()[r.IntN(testPages)*pageSize:], advice[r.IntN(len(advice))]) // not every kernel knows all
	})
}

// fakePageMap returns a page map that has the given entries for the start of memory.
func fakePageMap(t *testing.T, memory []byte, entries []uint64) int {
	file, err := os.Create(filepath.Join(t.TempDir(), "pagemap"))
	must(t, err)
	t.Cleanup(func() { file.Close() })
	content, err := binary.Append(nil, binary.NativeEndian, entries)
	must(t, err)
	_, err = file.WriteAt(content, 8*int64(uintptr(unsafe.Pointer(&memory[0]))/uintptr(pageSize)))
	must(t, err)
	return int(file.Fd())
}

// A test machine rarely has swap space, so the entries are made up.
func TestSwappedPagesCountAsWritten(t *testing.T) {
	const present, swapped, ofFile = 1 << 63, 1 << 62, 1 << 61
	entries := []uint64{0, present | ofFile, swapped | ofFile, present, swapped}
	memory := make([]byte, len(entries)*pageSize)
	w := writtenPages{kernel: &kernel{pageMap: fakePageMap(t, memory, entries)}}
	if !w.readPageMap(memory) || !slices.Equal(w.pages, []int{3 * pageSize, 4 * pageSize}) {
		t.Errorf("pages %v", w.pages)
	}
}

func TestMemoryIsRestoredWithoutTheKernelsHelp(t *testing.T) {
	zeros, err := os.Open("/dev/zero")
	must(t, err)
	defer zeros.Close()
	pageMap := thisKernel().pageMap
	for name, k := range map[string]*kernel{
		"no page map":                           kernel{pageMap: -1, faults: threadFaults}.verified(),
		"page map of zeros":                     kernel{pageMap: int(zeros.Fd()), faults: threadFaults}.verified(),
		"constant fault count":                  kernel{pageMap: pageMap, faults: func() int64 { return 7 }}.verified(),
		"fault count is denied after the start": {pageMap: pageMap, faults: func() int64 { return 0 }},
	} {
		t.Run(name, func(t *testing.T) {
			newMappedMemory(t, k, true).randomCalls(1, func(*rand.Rand) {})
			newMappedMemory(t, k, false).randomCalls(2, func(*rand.Rand) {})
		})
	}
}

func TestSlowerResetsAreLogged(t *testing.T) {
	actual := thisKernel
	defer func() { thisKernel = actual }()

	for missing, k := range map[string]kernel{
		"/proc/self/pagemap": {pageMap: -1, faults: threadFaults},
		"getrusage":          {pageMap: actual().pageMap, faults: func() int64 { return 0 }},
	} {
		thisKernel = k.verified

		var log strings.Builder
		openHost(t, func(o *Options) { o.Logger = slog.New(slog.NewTextHandler(&log, nil)) }).Close()

		if strings.Count(log.String(), missing) != 1 {
			t.Errorf("without %s, the log is %q", missing, log.String())
		}
	}
}

func TestInstancesKeepFewerPagesIfPagesAreLarger(t *testing.T) {
	actual := pageSize
	defer func() { pageSize = actual }()

	for name, image := range map[string]*memoryImage{"module": {}, "script": {base: &memoryImage{}}} {
		pageSize = 4 << 10
		small := image.hotPages()

		pageSize = 64 << 10
		large := image.hotPages()

		if small != 16*large {
			t.Errorf("a %s keeps %d pages of 4 KiB, but %d pages of 64 KiB", name, small, large)
		}
	}
}

// pagesAndCopies returns the offsets of pages, and of the shortest spans of a mappedMemory, which are not mapped.
func pagesAndCopies(pages ...int) []int {
	pages = append(pages, 120, 130, testPages-1)
	for i := range pages {
		pages[i] *= pageSize
	}
	slices.Sort(pages)
	return pages
}

// steadyMemory returns memory whose written pages are known. Its thread seems to have no page faults.
func steadyMemory(t *testing.T) *mappedMemory {
	if _, err := os.Stat("/proc/self/pagemap"); err != nil {
		t.Skip(err)
	}
	runtime.LockOSThread() // a new thread has had no page fault, so this one is asked after it has written
	defer runtime.UnlockOSThread()
	m := newMappedMemory(t, &kernel{pageMap: thisKernel().pageMap, faults: func() int64 { return 1 }}, true)
	m.call(3, 201)
	if thisKernel().faults() == 0 {
		t.Error("the kernel's count of page faults is not used")
	}
	must(t, fastResetError())
	return m
}

func TestOnlyWrittenPagesAreRestoredAndThePageMapIsReadOnce(t *testing.T) {
	m := steadyMemory(t)
	m.written.kernel.pageMap = -1
	m.call(201)
	if !slices.Equal(m.written.pages, pagesAndCopies(3, 201)) {
		t.Errorf("pages %v", m.written.pages)
	}
}

func TestACallStaysOnTheThreadWhoseFaultsAreCounted(t *testing.T) {
	m := steadyMemory(t)
	var threads []int
	m.written.kernel.faults = func() int64 {
		threads = append(threads, unix.Gettid())
		return 1
	}
	for range 10 {
		threads = nil
		m.watch(func() {
			locked := make(chan bool)
			go func() { // takes the thread of the call if that is free
				runtime.LockOSThread()
				defer runtime.UnlockOSThread()
				locked <- true
				<-t.Context().Done()
			}()
			<-locked
		})
		if len(threads) != 2 || threads[0] != threads[1] {
			t.Fatalf("faults were counted on the threads %v", threads)
		}
	}
}

func TestWritesOutsideOfACallAreRestored(t *testing.T) {
	m := steadyMemory(t)
	m.call(3)
	m.bytes()[100*pageSize]++
	if must(t, m.image.restore(m.guestMemory)); !bytes.Equal(m.bytes(), m.want) {
		t.Error("the memory is not restored")
	}
}

func TestPagesThatCallsNoLongerWriteAreReleased(t *testing.T) {
	m := steadyMemory(t)
	for range renewAfter {
		m.watch(func() { m.bytes()[3*pageSize]++ })
		must(t, m.image.restore(m.guestMemory))
	}
	if !slices.Equal(m.written.pages, pagesAndCopies(3)) {
		t.Errorf("pages %v", m.written.pages)
	}
}

// Scripts share the memory that they have not changed.
func TestScriptsNeedLittleMemory(t *testing.T) {
	h := openHost(t)
	var before int64
	for i := range 20 {
		h.runModule(transform(t, `return `+strings.Repeat("1+", i)+`1`), "", event("evt_1", data))
		if i == 0 {
			before = h.resident.Load()
		}
	}
	if each := (h.resident.Load() - before) / 19; each > 1<<20 {
		t.Errorf("a script needs %d KB", each>>10)
	}
}

func TestScriptsLeaveFilesToOtherModules(t *testing.T) {
	h := openHost(t, func(o *Options) { o.Limits.Images = 4 })
	hasFile := func(module []byte) bool {
		return h.poolOf(h.add(hashOf(module), module, "")).code.snapshot.image.hasFile()
	}
	got := []bool{hasFile(script(t, resetScript)), hasFile(script(t, resetScript+";")), hasFile(stores('m'))}
	if want := []bool{true, false, true}; !slices.Equal(got, want) { // the engine has a file too
		t.Errorf("has a file: %v, want %v", got, want)
	}
	if h.Close(); h.images.Load() != 0 {
		t.Errorf("%d files are counted after all modules were unloaded", h.images.Load())
	}
}

func TestModulesThatLoadAtOnceShareTheLimitOfFiles(t *testing.T) {
	h := openHost(t)
	first, second := &compiledModule{host: h.Host}, &compiledModule{host: h.Host}
	take := func(asFile bool) *snapshot {
		s := &snapshot{image: newMemoryImage(make([]byte, 2*copyImage), asFile)}
		t.Cleanup(s.image.free)
		return s
	}
	first.keep(1, func(asFile bool) *snapshot {
		second.keep(1, take)
		return take(asFile)
	})
	if !first.snapshot.image.hasFile() || second.snapshot.image.hasFile() || h.images.Load() != 1 {
		t.Errorf("files %d and %d, counted as %d", first.snapshot.image.file, second.snapshot.image.file, h.images.Load())
	}
}
