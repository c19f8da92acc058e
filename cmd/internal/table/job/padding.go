package job

import (
	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/hostcall"
)

// A vendor can withhold the rows with a property of its choice, and those compress better than
// scores. The size of a file must not show their share, so each row gets the same room, which
// follows from the model alone.
//
// No room of a useful size holds all that a hostile module or a malformed input can put into a row.
// If the rows do not fit, the plaintext is doubled until they do. That factor is all that the size
// then reveals.

// The room in a compressed plaintext, in bytes.
const (
	// sharedBytes holds the names and texts that all rows repeat.
	sharedBytes = 4096
	// fixedRowBytes holds a row's position, label, task, cost and timings.
	fixedRowBytes = 192
	// numberBytes holds a number or a reason, with its error.
	numberBytes = 32
)

// RowBytes returns the room for each row in a cache, for a model with some groups of reasons.
func RowBytes(answer abi.Answer, reasons int) int {
	numbers := len(answer.Numbers)
	switch {
	case numbers > 0:
	case len(answer.Labels) > 0:
		// A classifier that declares no numbers usually has one for each class, and a confidence.
		numbers = min(len(answer.Labels)+1, hostcall.AnswerNumbersMax)
	default:
		numbers = hostcall.AnswerNumbersMax
	}

	for _, length := range answer.Lengths {
		numbers += length
	}

	// The main reasons repeat some of the others.
	return fixedRowBytes + (numbers+2*reasons)*numberBytes + answer.MaxBytes
}

// paddedBytes returns the length of the plaintext for some rows with a compressed length.
func paddedBytes(rows, rowBytes, compressed int) int {
	size := sharedBytes + int64(rows)*int64(rowBytes)
	for size < int64(compressed) {
		size *= 2
	}

	// Padding must not make a file too large to read.
	return max(compressed, int(min(size, plaintextBytesMax)))
}
