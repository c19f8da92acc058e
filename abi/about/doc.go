// Package about reads and writes a Brain's display metadata: titles, names and units, in several
// languages. The metadata is the custom section [SectionName] of a module.
//
// [Read] extracts a [Section] from a module, and [Section.Words] returns the texts to show in one
// language, falling back to the manifest. [ParseSource] parses the about.json that an author
// writes.
//
// # Caveats
//
// The metadata affects only what is displayed, except for the [Range] of a number: clients reject a
// request outside it ([Section.CheckNumbers]). The manifest governs everything else about requests
// and answers. Nodes pass the section on without reading it. It needs no signature, because it is
// part of the module, whose digest clients pin.
//
// Every text is sanitised: it has no control characters and a bounded length. A web page must still
// escape it like any other text.
package about
