// REFERENCE picks the block that the next one refers to (RFC 9106, section 3.4.2),
// by the last block's first word in AX. count is how many blocks there are to pick
// from, last the address after a whole turn of the lane of the latest of them; lane
// and size are the lane's address and its bytes. It changes AX and BX.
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

// PREFETCH asks for the block at b.
#define PREFETCH(b) \
	PREFETCH4(0, b) \
	PREFETCH4(4, b) \
	PREFETCH4(8, b) \
	PREFETCH4(12, b)
