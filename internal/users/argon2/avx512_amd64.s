#include "textflag.h"
#include "reference_amd64.h"

// A block fills Z0 to Z15: Z(4q) to Z(4q+3) hold quarter q of the eight rows, two rows in
// each register. Rows are therefore permuted by mixing registers that are four apart, and
// columns by mixing adjacent registers, with no transposition in between. Z16 to Z19 hold
// products.

// STEP computes a = a + b + 2*lo(a)*lo(b) and d = (d ^ a) >>> n for four sets. The sets are
// interleaved to hide instruction latency.
#define STEP(n, a0, a1, a2, a3, b0, b1, b2, b3, d0, d1, d2, d3) \
	VPMULUDQ a0, b0, Z16 \
	VPMULUDQ a1, b1, Z17 \
	VPMULUDQ a2, b2, Z18 \
	VPMULUDQ a3, b3, Z19 \
	VPADDQ   b0, a0, a0  \
	VPADDQ   b1, a1, a1  \
	VPADDQ   b2, a2, a2  \
	VPADDQ   b3, a3, a3  \
	VPADDQ   Z16, a0, a0 \
	VPADDQ   Z17, a1, a1 \
	VPADDQ   Z18, a2, a2 \
	VPADDQ   Z19, a3, a3 \
	VPADDQ   Z16, a0, a0 \
	VPADDQ   Z17, a1, a1 \
	VPADDQ   Z18, a2, a2 \
	VPADDQ   Z19, a3, a3 \
	VPXORQ   a0, d0, d0  \
	VPXORQ   a1, d1, d1  \
	VPXORQ   a2, d2, d2  \
	VPXORQ   a3, d3, d3  \
	VPRORQ   $n, d0, d0  \
	VPRORQ   $n, d1, d1  \
	VPRORQ   $n, d2, d2  \
	VPRORQ   $n, d3, d3

// Quarters 0 to 3 of a row are a, b, c and d of its permutation.
#define ROWS_ABD(n) STEP(n, Z0, Z1, Z2, Z3, Z4, Z5, Z6, Z7, Z12, Z13, Z14, Z15)
#define ROWS_CDB(n) STEP(n, Z8, Z9, Z10, Z11, Z12, Z13, Z14, Z15, Z4, Z5, Z6, Z7)

// Rows 0 and 1 are a of the columns, rows 2 and 3 b, and so on.
#define COLUMNS_ABD(n) STEP(n, Z0, Z4, Z8, Z12, Z1, Z5, Z9, Z13, Z3, Z7, Z11, Z15)
#define COLUMNS_CDB(n) STEP(n, Z2, Z6, Z10, Z14, Z3, Z7, Z11, Z15, Z1, Z5, Z9, Z13)

// TURN_ROWS diagonalizes each 4x4 matrix by rotating the words of b, c and d. Calling it
// with b and d swapped reverses the rotation.
#define TURN_ROWS(b, d) \
	VPERMQ $b, Z4, Z4     \
	VPERMQ $b, Z5, Z5     \
	VPERMQ $b, Z6, Z6     \
	VPERMQ $b, Z7, Z7     \
	VPERMQ $0x4E, Z8, Z8   \
	VPERMQ $0x4E, Z9, Z9   \
	VPERMQ $0x4E, Z10, Z10 \
	VPERMQ $0x4E, Z11, Z11 \
	VPERMQ $d, Z12, Z12   \
	VPERMQ $d, Z13, Z13   \
	VPERMQ $d, Z14, Z14   \
	VPERMQ $d, Z15, Z15

// TURN_COLUMNS diagonalizes the columns, whose matrices span the register. Z20 holds the
// permutation for a left rotation, and Z21 for a right rotation.
#define TURN_COLUMNS(b, d) \
	VPERMQ     Z1, b, Z1           \
	VPERMQ     Z5, b, Z5           \
	VPERMQ     Z9, b, Z9           \
	VPERMQ     Z13, b, Z13         \
	VSHUFI64X2 $0x4E, Z2, Z2, Z2    \
	VSHUFI64X2 $0x4E, Z6, Z6, Z6    \
	VSHUFI64X2 $0x4E, Z10, Z10, Z10 \
	VSHUFI64X2 $0x4E, Z14, Z14, Z14 \
	VPERMQ     Z3, d, Z3           \
	VPERMQ     Z7, d, Z7           \
	VPERMQ     Z11, d, Z11         \
	VPERMQ     Z15, d, Z15

DATA left<>+0(SB)/8, $1
DATA left<>+8(SB)/8, $4
DATA left<>+16(SB)/8, $3
DATA left<>+24(SB)/8, $6
DATA left<>+32(SB)/8, $5
DATA left<>+40(SB)/8, $0
DATA left<>+48(SB)/8, $7
DATA left<>+56(SB)/8, $2
GLOBL left<>(SB), RODATA|NOPTR, $64

DATA right<>+0(SB)/8, $5
DATA right<>+8(SB)/8, $0
DATA right<>+16(SB)/8, $7
DATA right<>+24(SB)/8, $2
DATA right<>+32(SB)/8, $1
DATA right<>+40(SB)/8, $4
DATA right<>+48(SB)/8, $3
DATA right<>+56(SB)/8, $6
GLOBL right<>(SB), RODATA|NOPTR, $64

#define ORDERS \
	VMOVDQU64 left<>(SB), Z20 \
	VMOVDQU64 right<>(SB), Z21

#define PERMUTE_ROWS \
	ROWS_ABD(32) \
	ROWS_CDB(24) \
	ROWS_ABD(16) \
	ROWS_CDB(63) \
	TURN_ROWS(0x39, 0x93) \
	ROWS_ABD(32) \
	ROWS_CDB(24) \
	ROWS_ABD(16) \
	ROWS_CDB(63) \
	TURN_ROWS(0x93, 0x39)

#define PERMUTE_COLUMNS \
	COLUMNS_ABD(32) \
	COLUMNS_CDB(24) \
	COLUMNS_ABD(16) \
	COLUMNS_CDB(63) \
	TURN_COLUMNS(Z20, Z21) \
	COLUMNS_ABD(32) \
	COLUMNS_CDB(24) \
	COLUMNS_ABD(16) \
	COLUMNS_CDB(63) \
	TURN_COLUMNS(Z21, Z20)

// ALL expands M for each register of a block, with the register's byte offset in the block.
#define ALL(M) \
	M(0, Z0)    \
	M(64, Z1)   \
	M(128, Z2)  \
	M(192, Z3)  \
	M(256, Z4)  \
	M(320, Z5)  \
	M(384, Z6)  \
	M(448, Z7)  \
	M(512, Z8)  \
	M(576, Z9)  \
	M(640, Z10) \
	M(704, Z11) \
	M(768, Z12) \
	M(832, Z13) \
	M(896, Z14) \
	M(960, Z15)

// LOAD loads the XOR of the previous block (SI) and the reference block (DX). That XOR is
// the input of the permutation and is also XORed into its result, so it is saved in the new
// block (DI). In later passes, the block's old contents are XORed in too.
#define LOAD(i, z) \
	VMOVDQU64 i(SI), z
#define REFER(i, z) \
	VPXORQ i(DX), z, z
#define KEEP(i, z) \
	VMOVDQU64 z, i(DI)
#define KEEP_XOR(i, z) \
	VPXORQ    i(DI), z, Z16 \
	VMOVDQU64 Z16, i(DI)
#define STORE(i, z) \
	VPXORQ    i(DI), z, z \
	VMOVDQU64 z, i(DI)

// func fillAVX512(out, prev, ref, next *block, xor bool)
TEXT ·fillAVX512(SB), NOSPLIT, $0-33
	MOVQ out+0(FP), DI
	MOVQ prev+8(FP), SI
	MOVQ ref+16(FP), DX
	MOVQ next+24(FP), AX
	PREFETCH(AX)
	ORDERS
	ALL(LOAD)
	ALL(REFER)
	CMPB xor+32(FP), $0
	JNE  xor
	ALL(KEEP)
	JMP  permute

xor:
	ALL(KEEP_XOR)

permute:
	PERMUTE_ROWS
	PERMUTE_COLUMNS
	ALL(STORE)
	VZEROUPPER
	RET

// ADD_PRODUCT and MIX are the scalar versions of the mixing steps. They clobber CX and SI.
#define ADD_PRODUCT(a, b) \
	MOVL  a, CX  \
	MOVL  b, SI  \
	IMULQ SI, CX \
	ADDQ  b, a   \
	LEAQ  (a)(CX*2), a

#define MIX(n, a, b, d) \
	ADD_PRODUCT(a, b) \
	XORQ a, d         \
	RORQ $n, d

// func chainAVX512(out, prev, lane *block, n, count, last, size uint64, xor bool)
//
// The first word of a block selects the next reference block, and fetching that from memory
// takes longer than the permutation. After the row rounds, the scalar units, which have
// lower latency, therefore compute that word early while the vector units continue.
TEXT ·chainAVX512(SB), 0, $336-57
	MOVQ out+0(FP), DI
	MOVQ prev+8(FP), SI
	MOVQ lane+16(FP), R8
	MOVQ n+24(FP), AX
	MOVQ AX, left-8(SP)
	MOVQ count+32(FP), R9
	MOVQ last+40(FP), R11
	SHLQ $10, R11
	ADDQ R8, R11
	MOVQ size+48(FP), AX
	SHLQ $10, AX
	MOVQ AX, bytes-16(SP)
	LEAQ quarters-336(SP), R12 // 256 bytes, aligned to a cache line
	ADDQ $63, R12
	ANDQ $-64, R12
	ORDERS
	ALL(LOAD)
	MOVQ (SI), AX
	REFERENCE(R8, bytes-16(SP), R9, R11, DX)

next:
	ALL(REFER)
	CMPB xor+56(FP), $0
	JNE  xor
	ALL(KEEP)
	JMP  permute

xor:
	ALL(KEEP_XOR)

permute:
	PERMUTE_ROWS
	VMOVDQA64 Z0, 0(R12)
	VMOVDQA64 Z1, 64(R12)
	VMOVDQA64 Z2, 128(R12)
	VMOVDQA64 Z3, 192(R12)

	// Column 0 consists of the first two words of each row: v0 and v1 from row 0, up to v14 and
	// v15 from row 7. The block's first word is v0 after mixing v0, v5, v10 and v15. Compute
	// these four inputs from the four preceding mixes:
	MOVQ 0(R12), AX // v0 (AX) of v0, v4, v8, v12
	MOVQ 64(R12), R13
	MOVQ 128(R12), R14
	MOVQ 192(R12), R15
	MIX(32, AX, R13, R15)
	MIX(24, R14, R15, R13)
	ADD_PRODUCT(AX, R13)

	MOVQ 8(R12), R10 // v5 (BX) of v1, v5, v9, v13
	MOVQ 72(R12), BX
	MOVQ 136(R12), R14
	MOVQ 200(R12), R15
	MIX(32, R10, BX, R15)
	MIX(24, R14, R15, BX)
	MIX(16, R10, BX, R15)
	MIX(63, R14, R15, BX)

	MOVQ 32(R12), R10 // v10 (DX) of v2, v6, v10, v14
	MOVQ 96(R12), R13
	MOVQ 160(R12), DX
	MOVQ 224(R12), R15
	MIX(32, R10, R13, R15)
	MIX(24, DX, R15, R13)
	MIX(16, R10, R13, R15)
	ADD_PRODUCT(DX, R15)

	MOVQ 40(R12), R10 // v15 (R15) of v3, v7, v11, v15
	MOVQ 104(R12), R13
	MOVQ 168(R12), R14
	MOVQ 232(R12), R15
	MIX(32, R10, R13, R15)
	MIX(24, R14, R15, R13)
	MIX(16, R10, R13, R15)

	MIX(32, AX, BX, R15)
	MIX(24, DX, R15, BX)
	ADD_PRODUCT(AX, BX)
	XORQ (DI), AX

	INCQ R9
	ADDQ $1024, R11
	REFERENCE(R8, bytes-16(SP), R9, R11, DX)
	PREFETCH(DX)

	PERMUTE_COLUMNS
	ALL(STORE)
	ADDQ $1024, DI
	DECQ left-8(SP)
	JNE  next
	VZEROUPPER
	RET
