//go:build !amd64 && !arm64

package kernel

func vectorPaths() []Path { return nil }

func newArithmetic(_ Path, t *roots) folder { return newPortable(t) }

func permute(dst, src []uint64, a *Automorphism) { permuteBlocks(dst, src, a) }

func newTiler(arithmetic, int) tiler { return nil }
