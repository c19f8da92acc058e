package guest

import (
	"unsafe"
)

// Package brain lacks this function, because declaring it would change the digests of other Brains.
//
//go:wasmimport cerberus1 request_numbers
//go:noescape
func requestNumbers(field, keys string, out unsafe.Pointer, count int32) int32

// readNumbers reads the number for each key of a field, or NaN if the request lacks it. It reports
// whether the host has done so.
func readNumbers(field, keys string, out []float64) bool {
	return requestNumbers(field, keys, unsafe.Pointer(unsafe.SliceData(out)), int32(len(out))) >= 0
}
