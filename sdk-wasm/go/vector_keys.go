package brain

// This file sorts after those for Curves, for the reason given there.

// PutKey sets one element of the input of a [Forest] to a key. The key 0 stands for a missing
// value. A key of more than 32 bits takes two elements, the low bits first.
func PutKey(e *Encoder, input string, element int, key uint32) {
	e.Put(input, element, []float64{float64(key) * 0x1p-32})
}

// RequestOf returns the request in Decode, which shares no memory with Encode. Reading it is an
// error for a detached task and a language Brain.
func RequestOf(res *Result) *Request { return &Request{res.Call} }
