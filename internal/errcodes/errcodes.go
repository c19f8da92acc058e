package errcodes

import "slices"

// Status is the Connect and gRPC status code of a refused call.
type Status uint32

// The codes that refusals have, with their numbers in gRPC.
const (
	InvalidArgument    Status = 3
	NotFound           Status = 5
	AlreadyExists      Status = 6
	PermissionDenied   Status = 7
	ResourceExhausted  Status = 8
	FailedPrecondition Status = 9
	Aborted            Status = 10
	Unimplemented      Status = 12
	Internal           Status = 13
	Unavailable        Status = 14
	Unauthenticated    Status = 16
)

// Row is one refusal.
type Row struct {
	// Number is what the log keeps.
	Number uint16
	// Word is for programs, such as "unknown_blob".
	Word string
	// Status is what a call ends with.
	Status Status
	// Meaning says what is wrong, and Fix what to do about it, a sentence each.
	Meaning, Fix string
}

// Rows lists all refusals, in the order of their numbers.
func Rows() []Row {
	return slices.Concat(requests(), blobs(), brains(), tasks(), proofs(), nodes(), challenges(),
		libraries(), seals(), network(), studies())
}
