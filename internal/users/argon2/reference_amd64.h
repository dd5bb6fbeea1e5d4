// REFERENCE computes the address of the next reference block (RFC 9106, section 3.4.2) from
// the previous block's first word in AX. count is the number of candidate blocks. last is
// the address of the newest candidate plus one lane size. lane and size are the lane's
// address and length in bytes. It clobbers AX and BX.
#define REFERENCE(lane, size, count, last, ref) \
	MOVL    AX, AX     \
	IMULQ   AX, AX     \
	SHRQ    $32, AX    \
	IMULQ   count, AX  \
	SHRQ    $32, AX    \
	SHLQ    $10, AX    \
	MOVQ    last, ref  \
	SUBQ    AX, ref    \
	MOVQ    ref, BX    \
	SUBQ    size, BX   \
	CMPQ    BX, lane   \
	CMOVQCC BX, ref

#define PREFETCH4(i, b) \
	PREFETCHT0 (64*(i))(b)   \
	PREFETCHT0 (64*(i+1))(b) \
	PREFETCHT0 (64*(i+2))(b) \
	PREFETCHT0 (64*(i+3))(b)

// PREFETCH loads the block at b into the cache.
#define PREFETCH(b) \
	PREFETCH4(0, b) \
	PREFETCH4(4, b) \
	PREFETCH4(8, b) \
	PREFETCH4(12, b)
