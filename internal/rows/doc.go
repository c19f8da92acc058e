// Package rows converts table rows and images into requests for a Brain.
//
// [Read] maps columns to request fields. Names are compared ignoring case, spaces, "_", "-" and
// ".", and the display names that a module declares for its fields match too. Other columns are
// kept beside the rows, but one whose name resembles that of a field without a column is an error,
// because silently dropping a value would change the answer. [ReadHeader] lists the columns in
// either case.
//
// A value that is not used while its row lacks an input gets one of the [Row.Notices].
//
// For a Brain that reads conversations, [Read] also takes the chats of package dialogue.
//
// A category matches in any case, and as the same number or Boolean in another spelling.
//
// An array is one cell, or a column for each element. A Boolean can be any of its usual spellings.
// A numeric field accepts one only if its range lies within 0 to 1.
//
// [Values] and [Loosen] read NAME=VALUE pairs and JSON requests by the same rules as cells.
//
// [ReadKeys] reads the keys with which a sealed list is asked, from a table or from lines.
//
// [Pictures] converts the images in a request to the Brain's input format.
//
// Package client validates the requests against the schema and sends them.
package rows
