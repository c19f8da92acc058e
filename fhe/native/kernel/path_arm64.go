package kernel

// vectorPaths needs no detection: Go itself requires NEON on arm64.
func vectorPaths() []Path { return []Path{NEON} }

func newArithmetic(path Path, t *roots) folder {
	if path == NEON {
		return newNEON(t)
	}
	return newPortable(t)
}

func permute(dst, src []uint64, a *Automorphism) { permuteBlocks(dst, src, a) }

func newTiler(arithmetic, int) tiler { return nil }
