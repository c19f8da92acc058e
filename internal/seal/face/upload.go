package face

import "github.com/cerberus-host/cerberus/fhe"

// PartBytes is the size of the parts in which a transformed input is uploaded. Such an input can
// have 1.5 GB, and a client needs the digest of a blob before it sends the first byte.
const PartBytes = 32 << 20

// inputBytes returns the size of an encrypted input.
func (f *Face) inputBytes(in fhe.PlanInput) int64 {
	return fhe.CiphertextBytes(f.Params, in.Packing, in.Length, in.Level, true)
}

// UploadBytes returns the size of a question's inputs.
func (f *Face) UploadBytes() (n int64) {
	for _, in := range f.Inputs {
		n += f.inputBytes(in)
	}
	return n
}

// Parts returns the sizes of the blobs whose concatenation is an encrypted input. A request lists
// each of them under the input's name. Only a transformed input has more than one.
func (f *Face) Parts(in fhe.PlanInput) []int64 {
	rest := f.inputBytes(in)

	var sizes []int64
	for f.Params.TransformedInputs() && rest > PartBytes {
		sizes = append(sizes, PartBytes)
		rest -= PartBytes
	}
	return append(sizes, rest)
}

// PartBytesMax returns the size of the largest part of any input.
func (f *Face) PartBytesMax() (n int64) {
	for _, in := range f.Inputs {
		n = max(n, f.Parts(in)[0])
	}
	return n
}
