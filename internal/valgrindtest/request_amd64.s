#include "textflag.h"

// The rotations add up to 128 bits, so a CPU does nothing here. Valgrind recognises the sequence,
// reads the request at AX, and leaves its result in DX.
//
// func request(words *[6]uintptr) uintptr
TEXT ·request(SB), NOSPLIT, $0-16
	MOVQ  words+0(FP), AX
	MOVQ  $0, DX
	ROLQ  $3, DI
	ROLQ  $13, DI
	ROLQ  $61, DI
	ROLQ  $51, DI
	XCHGQ BX, BX
	MOVQ  DX, ret+8(FP)
	RET
