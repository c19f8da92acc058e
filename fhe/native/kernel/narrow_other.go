//go:build !amd64 && !arm64

package kernel

func narrowSums(Path) func(n *Narrow, dst []uint64, x []uint32, y [][]uint32) {
	return narrowPortable
}
