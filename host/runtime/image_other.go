//go:build !linux

package runtime

// An image needs a system that reports written pages. Here every restore copies the whole memory.
type image struct{}

type mapping struct{ bytes []byte }

func newImage([]byte) (*image, []byte) { return nil, nil }

func (*image) newMapping(uint64) *mapping { return nil }

func (*mapping) restore(int) error { return nil }

func (*mapping) free() {}
