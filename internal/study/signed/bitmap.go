package signed

// A Bitmap is a set of positions in a list. Position i is bit i%8 of byte i/8, counted from the
// least significant bit.
type Bitmap []byte

// NewBitmap returns the empty set for a list of n elements.
func NewBitmap(n int) Bitmap { return make(Bitmap, (n+7)/8) }

// Set adds position i, which must be in the list.
func (b Bitmap) Set(i int) { b[i/8] |= 1 << (i % 8) }

// Has reports whether position i is in the set.
func (b Bitmap) Has(i int) bool { return i/8 < len(b) && b[i/8]&(1<<(i%8)) != 0 }

// Fits reports whether b has the length for a list of n elements, and no position beyond it.
func (b Bitmap) Fits(n int) bool {
	return len(b) == (n+7)/8 && (n%8 == 0 || b[n/8]>>(n%8) == 0)
}
