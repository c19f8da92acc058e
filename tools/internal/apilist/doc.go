// Package apilist lists the exported API of every importable package, one declaration per line,
// and finds the lines that a later version breaks.
//
// The directory api holds one file of lines per release. [Load] reads the current packages, and
// [API.Lost] returns the released lines that are no longer true. A test in tools/internal/lint
// fails on each of them, unless api/except.txt gives a reason.
//
// # Lines
//
//	pkg abi, const NameBytesMax untyped int
//	pkg abi, func ValidName(string) bool
//	pkg fhe, type Params struct
//	pkg fhe, type Params struct, LogN int
//	pkg fhe, method (*Params) Digest() abi.Digest
//
// Parameter names are omitted, as are the values of constants that are versions or limits. An
// interface that other modules can implement is one line, because a new method breaks them. Any
// other interface has a line per method, and a constraint has a line per type. Generated RPC
// interfaces may grow with the schema, because a server embeds the generated Unimplemented type.
//
// # Moved types
//
// A type may move to another package if an alias stays behind. The alias gets the lines of the
// type, and released lines that use the old name are read with the new one.
//
// # Caveats
//
// The lines describe types, not behaviour. They also miss a struct that stops being comparable.
package apilist
