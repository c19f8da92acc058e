// Package apilist lists what the public Go packages export, one line each, and finds what
// a later version takes away.
//
// The folder api holds one file of lines for each release. [Load] reads today's packages,
// [API.Lost] names the released lines that are no longer true. A test of tools/internal/lint
// refuses to lose one, unless api/except.txt gives a reason.
//
// # What a line says
//
//	pkg abi, const NameBytesMax untyped int
//	pkg abi, func ValidName(string) bool
//	pkg fhe, type Params struct
//	pkg fhe, type Params struct, LogN int
//	pkg fhe, method (*Params) Digest() abi.Digest
//
// Names of parameters are left out. So are the values of constants that are versions or
// limits. An interface that others can implement is one line, because a new method breaks
// them; of any other interface, each method is a line. The generated interfaces of calls
// count as others: they grow with the schema, and a server embeds the generated
// Unimplemented type.
//
// # Types that move
//
// A type may move to another package if an alias stays behind. The alias gets the lines
// of the type, and released lines that use the old name are read with the new one.
//
// # Caveats
//
// Lines are about what compiles. They do not tell whether a function still does what it
// did. A struct that can no longer be compared with == is not found either.
package apilist
