package kernel

func narrowSums(path Path) func(n *Narrow, dst []uint64, x []uint32, y [][]uint32) {
	if path == Portable {
		return narrowPortable
	}
	return narrowNEON
}

func narrowNEON(n *Narrow, dst []uint64, x []uint32, y [][]uint32) {
	for i := 0; i < len(y); i += 2 {
		if i+1 < len(y) {
			neonNarrow2(dst[i*NarrowLanes:], x, y[i:], int32(n.carry))
		} else {
			neonNarrow1(dst[i*NarrowLanes:], x, y[i:], int32(n.carry))
		}
	}
	for i, sum := range dst {
		dst[i] = n.reduce(sum)
	}
}
