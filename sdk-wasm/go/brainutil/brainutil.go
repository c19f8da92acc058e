// Package brainutil has helpers for Brains: keys, the request in Decode, and fitted series.
//
// It is a separate package because even unused code in package brain can change a module's digest.
package brainutil

import brain "github.com/cerberus-host/cerberus/sdk-wasm/go"

// PutKey sets one element of the input of a [brain.Forest] to a key. The key 0 stands for a missing
// value. A key of more than 32 bits takes two elements, the low bits first.
func PutKey(e *brain.Encoder, input string, element int, key uint32) {
	e.Put(input, element, []float64{float64(key) * 0x1p-32})
}

// RequestOf returns the request in Decode, which shares no memory with Encode. Reading it is an
// error for a detached task and a language Brain.
func RequestOf(res *brain.Result) *brain.Request { return &brain.Request{Call: res.Call} }
