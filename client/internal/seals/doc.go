// Package seals finds the seal of a name, verifies it, and pins its author and serial in the store.
//
// [Open] does all three. A [Ref] then follows the author's later records of the same module or
// list, and [MembersConfig] connects it to package members, which asks the questions.
package seals
