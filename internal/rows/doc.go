// Package rows converts table rows and images into requests for a Brain.
//
// [Read] maps columns to request fields. Names are compared ignoring case, spaces, "_", "-" and
// ".", and the display names that a module declares for its fields match too. A column whose name
// resembles a field's without matching it is an error, because silently dropping a value would
// change the answer.
//
// [Pictures] converts the images in a request to the Brain's input format.
//
// Package client validates the requests against the schema and sends them.
package rows
