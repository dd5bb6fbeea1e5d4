package machine

import (
	"errors"
	"math/bits"
	"slices"
	"unsafe"

	"modernc.org/libc"
	"modernc.org/libquickjs"
)

// memory is where one QuickJS machine has all that it allocates. A copy of it is a copy of
// the machine, and putting that back undoes whatever a script has done. So a machine is
// made ready once, and each script finds it as new.
type memory struct {
	tls  *libc.TLS
	base uintptr // of a header, and the blocks after it
	kept []byte
}

// header is what the memory itself keeps: where free space begins, how far that ever was, and
// lists of freed blocks by their sizes. It lies in the memory, since it belongs to its state.
type header struct {
	next  uintptr
	most  uintptr
	freed [sizes]uintptr
}

const (
	addresses = 128 << 20 // reserved; what a script may use is bounded by Limits.Memory
	sizes     = 4 * 28
	before    = 16      // bytes in front of a block, which hold its size
	large     = 4 << 20 // more than that is not held for the next script
)

// allocator is how QuickJS is told to allocate.
var allocator = libquickjs.TJSMallocFunctions{ //nolint:gochecknoglobals // QuickJS reads it
	Fjs_malloc: function(allocate), Fjs_free: function(release), Fjs_realloc: function(reallocate), Fjs_malloc_usable_size: function(usable),
}

func allocatorAt() uintptr {
	return uintptr(unsafe.Pointer(&allocator)) //nolint:gosec // a variable of the package stays where it is
}

func newMemory(tls *libc.TLS) (*memory, error) {
	base := libc.Xmalloc(tls, addresses)
	if base == 0 {
		return nil, errors.New("cannot allocate memory for scripts")
	}
	*headerAt(base) = header{next: base + unsafe.Sizeof(header{})}
	return &memory{tls: tls, base: base}, nil
}

func (m *memory) free() { libc.Xfree(m.tls, m.base) }

// keep remembers the memory as it is now, for restore.
func (m *memory) keep() { m.kept = slices.Clone(bytesAt(m.base, headerAt(m.base).next-m.base)) }

func (m *memory) restore() {
	end := m.base + uintptr(len(m.kept))
	if most := headerAt(m.base).most; most > end+large {
		giveBack(end, most)
	}
	copy(bytesAt(m.base, uintptr(len(m.kept))), m.kept)
}

// pointer is an address of QuickJS, which Go's collector knows nothing of.
func pointer(address uintptr) unsafe.Pointer {
	return *(*unsafe.Pointer)(unsafe.Pointer(&address)) //nolint:gosec // it is none of Go's memory
}

func headerAt(base uintptr) *header { return (*header)(pointer(base)) }

func bytesAt(address, size uintptr) []byte {
	return unsafe.Slice((*byte)(pointer(address)), size) //nolint:gosec // as above
}

func sizeOf(block uintptr) *uintptr { return (*uintptr)(pointer(block - before)) }

// fit is the size of the block for so many bytes, and its place in header.freed: there are
// four sizes up to each power of two.
func fit(bytes uintptr) (uintptr, int) {
	bytes = (max(bytes, 32) + 15) &^ 15
	power := bits.Len(uint(bytes - 1))
	step := uintptr(1) << (power - 3)
	bytes = (bytes + step - 1) &^ (step - 1)
	return bytes, 4*(power-5) + int(bytes/step) - 5
}

func allocate(_ *libc.TLS, state uintptr, bytes libquickjs.Size_t) uintptr {
	s := (*libquickjs.TJSMallocState)(pointer(state))
	if bytes > addresses || s.Fmalloc_size+bytes > s.Fmalloc_limit {
		return 0
	}
	h := headerAt(s.Fopaque)
	size, at := fit(uintptr(bytes))
	block := h.freed[at]
	if block != 0 {
		h.freed[at] = *(*uintptr)(pointer(block))
	} else {
		block = h.next + before
		if block+size > s.Fopaque+addresses {
			return 0
		}
		h.next = block + size
		h.most = max(h.most, h.next)
		*sizeOf(block) = size
	}
	s.Fmalloc_count++
	s.Fmalloc_size += libquickjs.Size_t(size + before)
	return block
}

func release(_ *libc.TLS, state, block uintptr) {
	if block == 0 {
		return
	}
	s := (*libquickjs.TJSMallocState)(pointer(state))
	h := headerAt(s.Fopaque)
	size := *sizeOf(block)
	s.Fmalloc_count--
	s.Fmalloc_size -= libquickjs.Size_t(size + before)
	if block+size == h.next {
		h.next = block - before
		return
	}
	_, at := fit(size)
	*(*uintptr)(pointer(block)) = h.freed[at]
	h.freed[at] = block
}

func reallocate(tls *libc.TLS, state, block uintptr, bytes libquickjs.Size_t) uintptr {
	if block == 0 || bytes == 0 {
		release(tls, state, block)
		if bytes == 0 {
			return 0
		}
		return allocate(tls, state, bytes)
	}
	had := *sizeOf(block)
	if wanted := uintptr(bytes); wanted <= had && wanted > had/2 {
		return block
	}
	moved := allocate(tls, state, bytes)
	if moved != 0 {
		copy(bytesAt(moved, uintptr(bytes)), bytesAt(block, had))
		release(tls, state, block)
	}
	return moved
}

func usable(_ *libc.TLS, block uintptr) libquickjs.Size_t {
	if block == 0 {
		return 0
	}
	return libquickjs.Size_t(*sizeOf(block))
}
