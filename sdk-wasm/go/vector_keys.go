package brain

// This file sorts after those for Curves, for the reason given there. PutKey is generic also
// because the type of its array would otherwise change those digests.

// PutKey sets one element of the input of a [Forest] to a key. The key 0 stands for a missing
// value. A key of more than 32 bits takes two elements, the low bits first; a negative or larger
// number is an error of the run.
func PutKey[K int | uint | uint32 | uint64](e *Encoder, input string, element int, key K) {
	if uint64(key)>>32 != 0 {
		e.check("encode_put", input, -int64(ErrnoRange))
	}
	e.Put(input, element, []float64{float64(key) * 0x1p-32})
}

// RequestOf returns the request in Decode, which shares no memory with Encode. Reading it is an
// error for a detached task and a language Brain.
func RequestOf(res *Result) *Request { return &Request{res.Call} }
