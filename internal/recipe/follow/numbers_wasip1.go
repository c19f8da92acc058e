package follow

import (
	"unsafe"

	brain "github.com/cerberus-host/cerberus/sdk-wasm/go"
)

// The SDK lacks this function, because declaring it there would change the digests of other Brains.
//
//go:wasmimport cerberus1 request_numbers
//go:noescape
func requestNumbers(field, keys string, out unsafe.Pointer, count int32) int32

// readNumbers reads a number for each key of a field, or NaN if the request leaves it out. Each key
// ends with a zero byte.
func readNumbers(_ *brain.Request, field, keys string, out []float64) error {
	result := requestNumbers(field, keys, unsafe.Pointer(unsafe.SliceData(out)), int32(len(out)))
	if result < 0 {
		return &brain.HostError{Function: "request_numbers", Subject: field, Code: brain.Errno(-result)}
	}
	return nil
}
