package plugins

import (
	"bytes"
	"slices"
	"unsafe"

	"golang.org/x/sys/unix"
)

// copyImage is the memory size in bytes up to which an image is copied whole, and needs no file.
const copyImage = 64 << 10

// hotBytes limits the changed pages that are restored by copying, and stay with the instance. A page fault costs about
// twenty times as much as copying 4 KiB, and a guest tends to write to the same pages again.
const hotBytes = 2 << 20

// hotScriptBytes is hotBytes for scripts. Most calls change under 200 KiB, and there may be hundreds of scripts.
const hotScriptBytes = 512 << 10

// maxMappedSpans limits the spans that an instance maps. Each adds two mappings, and Linux allows a process 65,530.
const maxMappedSpans = 6

// memoryImage is a copy of the memory of an initialized guest. Large images are in-memory files that instances map
// privately, so writing to a page makes a copy of it.
type memoryImage struct {
	memory []byte // all of the guest's memory, or only the spans if there is a base
	file   int    // file that memory is mapped from; -1 if it is in Go's heap

	base  *memoryImage // has the pages outside of the spans, in a file; nil: none
	spans []span       // longest first
	// mapped is the number of spans that instances map. The others are copied, so they count as written by every call.
	mapped int
}

// span is a range of a guest's memory in which an image differs from its base.
type span struct {
	from, to int
	offset   int // in memoryImage.memory
}

func newMemoryImage(memory []byte, asFile bool) *memoryImage {
	if asFile && len(memory) > copyImage {
		if i, err := mapImage(memory); err == nil {
			return i
		} // without free file descriptors, copying still works, only slower
	}
	return &memoryImage{memory: append([]byte{}, memory...), file: -1}
}

// mapImage creates an image in a file. Pages of zeros are left out: the file has holes there.
func mapImage(memory []byte) (*memoryImage, error) {
	file, err := unix.MemfdCreate("plugin", unix.MFD_CLOEXEC)
	if err != nil {
		return nil, err
	}
	err = unix.Ftruncate(file, int64(len(memory)))
	zeros := make([]byte, pageSize)
	for at := 0; at < len(memory) && err == nil; at += pageSize {
		if page := memory[at : at+pageSize]; !bytes.Equal(page, zeros) {
			_, err = unix.Pwrite(file, page, int64(at))
		}
	}
	i := &memoryImage{file: file}
	if err == nil {
		i.memory, err = unix.Mmap(file, 0, len(memory), unix.PROT_READ, unix.MAP_SHARED)
	}
	if err != nil {
		_ = unix.Close(file)
		return nil, err
	}
	return i, nil
}

// over returns an image of memory that shares its unchanged pages with i. It must be freed before i.
func (i *memoryImage) over(memory []byte, asFile bool) *memoryImage {
	if i.file < 0 || len(memory) != len(i.memory) {
		return newMemoryImage(memory, asFile)
	}
	var spans []span
	var own []byte
	for at := 0; at < len(memory); at += pageSize {
		page := memory[at : at+pageSize]
		if bytes.Equal(page, i.page(at)) {
			continue
		}
		if len(spans) == 0 || spans[len(spans)-1].to < at {
			spans = append(spans, span{from: at, offset: len(own)})
		}
		spans[len(spans)-1].to, own = at+pageSize, append(own, page...)
	}
	slices.SortStableFunc(spans, func(a, b span) int { return (b.to - b.from) - (a.to - a.from) })
	layer := newMemoryImage(own, asFile)
	layer.base, layer.spans = i, spans
	if layer.hasFile() {
		layer.mapped = min(len(spans), maxMappedSpans)
	}
	return layer
}

// length returns the size of the guest's memory in bytes.
func (i *memoryImage) length() int { return len(i.bottom().memory) }

// size returns the memory of the image in bytes, without its base.
func (i *memoryImage) size() int { return len(i.memory) }

func (i *memoryImage) hasFile() bool { return i.file >= 0 }

// bottom returns the base of the image, or the image itself if it has none.
func (i *memoryImage) bottom() *memoryImage {
	if i.base != nil {
		return i.base
	}
	return i
}

// page returns the page at an address of the guest's memory.
func (i *memoryImage) page(at int) []byte {
	for _, s := range i.spans {
		if at >= s.from && at < s.to {
			return i.memory[s.offset+at-s.from:][:pageSize]
		}
	}
	return i.bottom().memory[at:][:pageSize]
}

// restore makes m equal to the image. Both have the same size, and m is never restored to another image.
func (i *memoryImage) restore(m *guestMemory) (err error) {
	switch {
	case !i.bottom().hasFile():
		copy(m.reserved, i.memory)
		return nil
	case !m.mapped:
		err = i.mapOver(m.bytes())
		m.mapped = err == nil
	case m.written.update(m.bytes(), i.hotPages()):
		for _, at := range m.written.pages {
			copy(m.reserved[at:], i.page(at))
		}
		return nil
	default:
		err = unix.Madvise(m.bytes(), unix.MADV_DONTNEED) // drops all private copies
	}
	if err == nil {
		for _, s := range i.spans[i.mapped:] {
			copy(m.reserved[s.from:s.to], i.memory[s.offset:])
		}
	}
	return err
}

// mapOver replaces memory by private mappings of the image's files.
func (i *memoryImage) mapOver(memory []byte) error {
	err := mapPrivately(memory, i.bottom().file, 0)
	for _, s := range i.spans[:i.mapped] {
		if err == nil {
			err = mapPrivately(memory[s.from:s.to], i.file, s.offset)
		}
	}
	return err
}

func mapPrivately(memory []byte, file, offset int) error {
	_, err := unix.MmapPtr(file, int64(offset), unsafe.Pointer(&memory[0]), uintptr(len(memory)),
		unix.PROT_READ|unix.PROT_WRITE, unix.MAP_PRIVATE|unix.MAP_FIXED)
	return err
}

func (i *memoryImage) hotPages() int {
	if i.base != nil {
		return hotScriptBytes / pageSize
	}
	return hotBytes / pageSize
}

// idleBytes returns the maximum memory of an idle instance of the image, in bytes.
func (i *memoryImage) idleBytes() int {
	if !i.bottom().hasFile() {
		return i.length()
	}
	return min(i.length(), i.hotPages()*pageSize)
}

func (i *memoryImage) free() {
	if i.hasFile() {
		_ = unix.Munmap(i.memory)
		_ = unix.Close(i.file)
	}
}
