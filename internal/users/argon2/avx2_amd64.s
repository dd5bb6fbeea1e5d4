#include "textflag.h"
#include "reference_amd64.h"

// A block is 32 vectors, and the 16 AVX2 registers could hold only half of it, with no
// scratch space. The permutation therefore works on 16 vectors at a time, as four sets of a,
// b, c and d. b is in Y0 to Y3, and d is in Y4 to Y7. a and c stay in memory at R8, in block
// layout: vector 8q+r is quarter q of row r. The four vectors of a or c are at the indexes
// i, i+1, j and j+1. Y8 to Y15 are scratch registers.

#define GET(i, j, y0, y1, y2, y3) \
	VMOVDQA (32*(i))(R8), y0   \
	VMOVDQA (32*(i+1))(R8), y1 \
	VMOVDQA (32*(j))(R8), y2   \
	VMOVDQA (32*(j+1))(R8), y3

#define PUT(i, j, y0, y1, y2, y3) \
	VMOVDQA y0, (32*(i))(R8)   \
	VMOVDQA y1, (32*(i+1))(R8) \
	VMOVDQA y2, (32*(j))(R8)   \
	VMOVDQA y3, (32*(j+1))(R8)

// STEP does a = a + b + 2*lo(a)*lo(b) and d = d ^ a, with a in memory; the new a is
// in Y8 to Y11.
#define STEP(i, j, b0, b1, b2, b3, d0, d1, d2, d3) \
	VPMULUDQ (32*(i))(R8), b0, Y12   \
	VPMULUDQ (32*(i+1))(R8), b1, Y13 \
	VPMULUDQ (32*(j))(R8), b2, Y14   \
	VPMULUDQ (32*(j+1))(R8), b3, Y15 \
	VPADDQ   (32*(i))(R8), b0, Y8    \
	VPADDQ   (32*(i+1))(R8), b1, Y9  \
	VPADDQ   (32*(j))(R8), b2, Y10   \
	VPADDQ   (32*(j+1))(R8), b3, Y11 \
	VPADDQ   Y12, Y8, Y8   \
	VPADDQ   Y13, Y9, Y9   \
	VPADDQ   Y14, Y10, Y10 \
	VPADDQ   Y15, Y11, Y11 \
	VPADDQ   Y12, Y8, Y8   \
	VPADDQ   Y13, Y9, Y9   \
	VPADDQ   Y14, Y10, Y10 \
	VPADDQ   Y15, Y11, Y11 \
	VPXOR    Y8, d0, d0    \
	VPXOR    Y9, d1, d1    \
	VPXOR    Y10, d2, d2   \
	VPXOR    Y11, d3, d3

#define STEP_ABD(i, j) STEP(i, j, Y0, Y1, Y2, Y3, Y4, Y5, Y6, Y7)
#define STEP_CDB(i, j) STEP(i, j, Y4, Y5, Y6, Y7, Y0, Y1, Y2, Y3)

// SHUFFLE rotates words by whole bytes.
#define SHUFFLE(order, y0, y1, y2, y3) \
	VMOVDQU order<>(SB), Y12 \
	VPSHUFB Y12, y0, y0      \
	VPSHUFB Y12, y1, y1      \
	VPSHUFB Y12, y2, y2      \
	VPSHUFB Y12, y3, y3

DATA right24<>+0(SB)/8, $0x0201000706050403
DATA right24<>+8(SB)/8, $0x0a09080f0e0d0c0b
DATA right24<>+16(SB)/8, $0x0201000706050403
DATA right24<>+24(SB)/8, $0x0a09080f0e0d0c0b
GLOBL right24<>(SB), RODATA|NOPTR, $32

DATA right16<>+0(SB)/8, $0x0100070605040302
DATA right16<>+8(SB)/8, $0x09080f0e0d0c0b0a
DATA right16<>+16(SB)/8, $0x0100070605040302
DATA right16<>+24(SB)/8, $0x09080f0e0d0c0b0a
GLOBL right16<>(SB), RODATA|NOPTR, $32

// MIX applies the mixing function to four sets, with a at the vector indexes ai and aj, and
// c at ci and cj. The new c is left in Y8 to Y11 and is not stored.
#define MIX(ai, aj, ci, cj) \
	STEP_ABD(ai, aj)              \
	PUT(ai, aj, Y8, Y9, Y10, Y11) \
	VPSHUFD $0xB1, Y4, Y4         \
	VPSHUFD $0xB1, Y5, Y5         \
	VPSHUFD $0xB1, Y6, Y6         \
	VPSHUFD $0xB1, Y7, Y7         \
	STEP_CDB(ci, cj)              \
	PUT(ci, cj, Y8, Y9, Y10, Y11) \
	SHUFFLE(right24, Y0, Y1, Y2, Y3) \
	STEP_ABD(ai, aj)              \
	PUT(ai, aj, Y8, Y9, Y10, Y11) \
	SHUFFLE(right16, Y4, Y5, Y6, Y7) \
	STEP_CDB(ci, cj)              \
	VPADDQ Y0, Y0, Y12            \
	VPADDQ Y1, Y1, Y13            \
	VPADDQ Y2, Y2, Y14            \
	VPADDQ Y3, Y3, Y15            \
	VPSRLQ $63, Y0, Y0            \
	VPSRLQ $63, Y1, Y1            \
	VPSRLQ $63, Y2, Y2            \
	VPSRLQ $63, Y3, Y3            \
	VPXOR  Y12, Y0, Y0            \
	VPXOR  Y13, Y1, Y1            \
	VPXOR  Y14, Y2, Y2            \
	VPXOR  Y15, Y3, Y3

// LOAD loads the XOR of four vectors of the previous block (SI) and the reference block
// (DX). That XOR is the input of the permutation and is also XORed into its result, so it is
// saved in the new block (DI). LOAD1_XOR also XORs in the block's contents from the previous
// pass.
#define LOAD1(i, y) \
	VMOVDQU (32*(i))(SI), y    \
	VPXOR   (32*(i))(DX), y, y \
	VMOVDQU y, (32*(i))(DI)

#define LOAD1_XOR(i, y) \
	VMOVDQU (32*(i))(SI), y      \
	VPXOR   (32*(i))(DX), y, y   \
	VPXOR   (32*(i))(DI), y, Y15 \
	VMOVDQU Y15, (32*(i))(DI)

#define LOAD(LOAD1, i, y0, y1, y2, y3) \
	LOAD1(i, y0)     \
	LOAD1((i+1), y1) \
	LOAD1((i+2), y2) \
	LOAD1((i+3), y3)

#define TURN(n, y0, y1, y2, y3) \
	VPERMQ $n, y0, y0 \
	VPERMQ $n, y1, y1 \
	VPERMQ $n, y2, y2 \
	VPERMQ $n, y3, y3

// ROWS loads and permutes four rows starting at r, and stores them at R8. Quarters 0 to 3 of
// a row are a, b, c and d of its permutation.
#define ROWS(LOAD1, r) \
	LOAD(LOAD1, (r), Y8, Y9, Y10, Y11)     \
	PUT((r), (r+2), Y8, Y9, Y10, Y11)      \
	LOAD(LOAD1, (r+16), Y8, Y9, Y10, Y11)  \
	PUT((r+16), (r+18), Y8, Y9, Y10, Y11)  \
	LOAD(LOAD1, (r+8), Y0, Y1, Y2, Y3)     \
	LOAD(LOAD1, (r+24), Y4, Y5, Y6, Y7)    \
	MIX((r), (r+2), (r+16), (r+18))        \
	TURN(0x39, Y0, Y1, Y2, Y3)             \
	TURN(0x4E, Y8, Y9, Y10, Y11)           \
	TURN(0x93, Y4, Y5, Y6, Y7)             \
	PUT((r+16), (r+18), Y8, Y9, Y10, Y11)  \
	MIX((r), (r+2), (r+16), (r+18))        \
	TURN(0x93, Y0, Y1, Y2, Y3)             \
	TURN(0x4E, Y8, Y9, Y10, Y11)           \
	TURN(0x39, Y4, Y5, Y6, Y7)             \
	PUT((r+8), (r+10), Y0, Y1, Y2, Y3)     \
	PUT((r+16), (r+18), Y8, Y9, Y10, Y11)  \
	PUT((r+24), (r+26), Y4, Y5, Y6, Y7)

// LEFT rotates the words of two adjacent rows, x and y, by one column. RIGHT reverses that.
#define LEFT(x, y) \
	VPALIGNR $8, x, y, Y12 \
	VPALIGNR $8, y, x, y   \
	VMOVDQA  Y12, x

#define RIGHT(x, y) \
	VPALIGNR $8, y, x, Y12 \
	VPALIGNR $8, x, y, y   \
	VMOVDQA  Y12, x

#define STORE(i, j, y0, y1, y2, y3) \
	VPXOR   (32*(i))(DI), y0, y0   \
	VPXOR   (32*(i+1))(DI), y1, y1 \
	VPXOR   (32*(j))(DI), y2, y2   \
	VPXOR   (32*(j+1))(DI), y3, y3 \
	VMOVDQU y0, (32*(i))(DI)       \
	VMOVDQU y1, (32*(i+1))(DI)     \
	VMOVDQU y2, (32*(j))(DI)       \
	VMOVDQU y3, (32*(j+1))(DI)

// COLUMNS permutes the columns in quarters i/8 and i/8+1, four columns, from memory
// at R8 into the new block. Rows 0 and 1 are a, rows 2 and 3 b, and so on.
#define COLUMNS(i) \
	GET((i+2), (i+10), Y0, Y1, Y2, Y3)  \
	GET((i+6), (i+14), Y4, Y5, Y6, Y7)  \
	MIX((i), (i+8), (i+4), (i+12))      \
	LEFT(Y0, Y1)  \
	LEFT(Y2, Y3)  \
	RIGHT(Y4, Y5) \
	RIGHT(Y6, Y7) \
	PUT((i+4), (i+12), Y9, Y8, Y11, Y10) \
	MIX((i), (i+8), (i+4), (i+12))      \
	RIGHT(Y0, Y1) \
	RIGHT(Y2, Y3) \
	LEFT(Y4, Y5)  \
	LEFT(Y6, Y7)  \
	STORE((i+4), (i+12), Y9, Y8, Y11, Y10) \
	STORE((i+2), (i+10), Y0, Y1, Y2, Y3) \
	STORE((i+6), (i+14), Y4, Y5, Y6, Y7) \
	GET((i), (i+8), Y8, Y9, Y10, Y11)   \
	STORE((i), (i+8), Y8, Y9, Y10, Y11)

// SCRATCH sets R8 to a scratch block in the stack frame, aligned to a cache line.
#define SCRATCH \
	LEAQ scratch-1088(SP), R8 \
	ADDQ $63, R8              \
	ANDQ $-64, R8

// func fillAVX2(out, prev, ref, next *block, xor bool)
TEXT ·fillAVX2(SB), 0, $1088-33
	MOVQ out+0(FP), DI
	MOVQ prev+8(FP), SI
	MOVQ ref+16(FP), DX
	MOVQ next+24(FP), AX
	PREFETCH(AX)
	SCRATCH
	CMPB xor+32(FP), $0
	JNE  xor
	ROWS(LOAD1, 0)
	ROWS(LOAD1, 4)
	JMP  columns

xor:
	ROWS(LOAD1_XOR, 0)
	ROWS(LOAD1_XOR, 4)

columns:
	COLUMNS(0)
	COLUMNS(16)
	VZEROUPPER
	RET

// func chainAVX2(out, prev, lane *block, n, count, last, size uint64, xor bool)
//
// The first word of a block selects the next reference block. That word is final after the
// first half of the columns.
TEXT ·chainAVX2(SB), 0, $1088-57
	MOVQ out+0(FP), DI
	MOVQ prev+8(FP), SI
	MOVQ lane+16(FP), R10
	MOVQ n+24(FP), CX
	MOVQ count+32(FP), R9
	MOVQ last+40(FP), R11
	SHLQ $10, R11
	ADDQ R10, R11
	MOVQ size+48(FP), R12
	SHLQ $10, R12
	SCRATCH
	MOVQ (SI), AX
	REFERENCE(R10, R12, R9, R11, DX)

next:
	CMPB xor+56(FP), $0
	JNE  xor
	ROWS(LOAD1, 0)
	ROWS(LOAD1, 4)
	JMP  columns

xor:
	ROWS(LOAD1_XOR, 0)
	ROWS(LOAD1_XOR, 4)

columns:
	COLUMNS(0)
	MOVQ (DI), AX
	INCQ R9
	ADDQ $1024, R11
	REFERENCE(R10, R12, R9, R11, DX)
	PREFETCH(DX)
	COLUMNS(16)
	MOVQ DI, SI
	ADDQ $1024, DI
	DECQ CX
	JNE  next
	VZEROUPPER
	RET
