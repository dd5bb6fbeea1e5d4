package machine

import (
	"errors"
	"math/bits"
	"slices"
	"unsafe"

	"modernc.org/libc"
	"modernc.org/libquickjs"
)

// arena is one contiguous region that holds all allocations of a QuickJS engine. A copy of the
// arena is a snapshot of the engine, and restoring the snapshot undoes everything that a script
// did. An engine is therefore initialized only once, and every script starts from the same state.
type arena struct {
	tls      *libc.TLS
	base     uintptr // start of the arena: an arenaHeader, followed by the blocks
	snapshot []byte
}

// arenaHeader is the allocator's state: the start of unused space, its high-water mark, and one
// free list for each size class. It is stored inside the arena, so that snapshots include it.
type arenaHeader struct {
	next      uintptr
	highWater uintptr
	freeLists [numSizeClasses]uintptr
}

const (
	arenaBytes       = 128 << 20 // reserved address space; Limits.Memory limits actual use
	numSizeClasses   = 4 * 28
	blockHeaderBytes = 16      // each block is preceded by a header that holds its size
	maxRetainedBytes = 4 << 20 // if a script uses more, its pages are returned to the OS
)

// allocator holds the functions through which QuickJS allocates from an arena.
var allocator = libquickjs.TJSMallocFunctions{ //nolint:gochecknoglobals // QuickJS needs a stable address
	Fjs_malloc: funcPointer(allocate), Fjs_free: funcPointer(freeBlock), Fjs_realloc: funcPointer(reallocate), Fjs_malloc_usable_size: funcPointer(usableSize),
}

func allocatorAddress() uintptr {
	return uintptr(unsafe.Pointer(&allocator)) //nolint:gosec // package-level variables never move
}

// newArena allocates the contiguous memory region that holds all allocations of one QuickJS engine.
func newArena(tls *libc.TLS) (*arena, error) {
	base := libc.Xmalloc(tls, arenaBytes)
	if base == 0 {
		return nil, errors.New("cannot allocate memory for scripts")
	}
	*headerAt(base) = arenaHeader{next: base + unsafe.Sizeof(arenaHeader{})}
	return &arena{tls: tls, base: base}, nil
}

func (a *arena) free() { libc.Xfree(a.tls, a.base) }

// takeSnapshot copies the used part of the arena for restoreSnapshot.
func (a *arena) takeSnapshot() {
	a.snapshot = slices.Clone(bytesAt(a.base, headerAt(a.base).next-a.base))
}

// restoreSnapshot resets the JavaScript engine's memory to the copy taken after initialization,
// which undoes everything that the last script did. If that script used more than maxRetainedBytes,
// it also returns those pages to the operating system.
func (a *arena) restoreSnapshot() {
	end := a.base + uintptr(len(a.snapshot))
	if highWater := headerAt(a.base).highWater; highWater > end+maxRetainedBytes {
		releasePages(end, highWater)
	}
	copy(bytesAt(a.base, uintptr(len(a.snapshot))), a.snapshot)
}

// toPointer converts an address in QuickJS's memory, which the garbage collector does not manage,
// to an unsafe.Pointer.
func toPointer(address uintptr) unsafe.Pointer {
	return *(*unsafe.Pointer)(unsafe.Pointer(&address)) //nolint:gosec // the address is outside the Go heap
}

func headerAt(base uintptr) *arenaHeader { return (*arenaHeader)(toPointer(base)) }

func bytesAt(address, size uintptr) []byte {
	return unsafe.Slice((*byte)(toPointer(address)), size) //nolint:gosec // the address is outside the Go heap
}

func blockSize(block uintptr) *uintptr { return (*uintptr)(toPointer(block - blockHeaderBytes)) }

// sizeClass rounds an allocation up to its size class, and returns the block size and the index
// into arenaHeader.freeLists. There are four size classes for each power of two.
func sizeClass(bytes uintptr) (uintptr, int) {
	bytes = (max(bytes, 32) + 15) &^ 15
	power := bits.Len(uint(bytes - 1))
	step := uintptr(1) << (power - 3)
	bytes = (bytes + step - 1) &^ (step - 1)
	return bytes, 4*(power-5) + int(bytes/step) - 5
}

// allocate implements malloc for QuickJS. It reuses a block from the free list of the size class,
// or else takes unused space from the arena. It returns 0 if the memory limit is reached.
func allocate(_ *libc.TLS, state uintptr, bytes libquickjs.Size_t) uintptr {
	s := (*libquickjs.TJSMallocState)(toPointer(state))
	if bytes > arenaBytes || s.Fmalloc_size+bytes > s.Fmalloc_limit {
		return 0
	}
	h := headerAt(s.Fopaque)
	size, class := sizeClass(uintptr(bytes))
	block := h.freeLists[class]
	if block != 0 {
		h.freeLists[class] = *(*uintptr)(toPointer(block))
	} else {
		block = h.next + blockHeaderBytes
		if block+size > s.Fopaque+arenaBytes {
			return 0
		}
		h.next = block + size
		h.highWater = max(h.highWater, h.next)
		*blockSize(block) = size
	}
	s.Fmalloc_count++
	s.Fmalloc_size += libquickjs.Size_t(size + blockHeaderBytes)
	return block
}

// freeBlock implements free for QuickJS. The last block in the engine's memory region (arena)
// becomes unused space again. Any other block is added to the free list of its size class.
func freeBlock(_ *libc.TLS, state, block uintptr) {
	if block == 0 {
		return
	}
	s := (*libquickjs.TJSMallocState)(toPointer(state))
	h := headerAt(s.Fopaque)
	size := *blockSize(block)
	s.Fmalloc_count--
	s.Fmalloc_size -= libquickjs.Size_t(size + blockHeaderBytes)
	if block+size == h.next {
		h.next = block - blockHeaderBytes
		return
	}
	_, class := sizeClass(size)
	*(*uintptr)(toPointer(block)) = h.freeLists[class]
	h.freeLists[class] = block
}

// reallocate implements realloc for QuickJS. It keeps the block if the new size fits and uses more
// than half of it.
func reallocate(tls *libc.TLS, state, block uintptr, bytes libquickjs.Size_t) uintptr {
	if block == 0 || bytes == 0 {
		freeBlock(tls, state, block)
		if bytes == 0 {
			return 0
		}
		return allocate(tls, state, bytes)
	}
	oldSize := *blockSize(block)
	if wanted := uintptr(bytes); wanted <= oldSize && wanted > oldSize/2 {
		return block
	}
	moved := allocate(tls, state, bytes)
	if moved != 0 {
		copy(bytesAt(moved, uintptr(bytes)), bytesAt(block, oldSize))
		freeBlock(tls, state, block)
	}
	return moved
}

// usableSize implements malloc_usable_size for QuickJS.
func usableSize(_ *libc.TLS, block uintptr) libquickjs.Size_t {
	if block == 0 {
		return 0
	}
	return libquickjs.Size_t(*blockSize(block))
}
