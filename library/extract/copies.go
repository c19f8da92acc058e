package extract

import (
	"path"
	"strings"

	"github.com/cerberus-host/cerberus/library"
)

// copiesBytesMax bounds the names of copies in a title.
const copiesBytesMax = 160

// An original is the first file with some text.
type original struct {
	name string
	// from and to delimit its passages in [Found.Passages].
	from, to int
	// copies has the names of later files with the same text, without their extensions.
	copies []string
}

// addCopy notes a file with the same text, and returns the reason for skipping it.
func (o *original) addCopy(name string) error {
	name = strings.TrimSuffix(name, path.Ext(name))
	if len(strings.Join(o.copies, ", "))+len(name) > copiesBytesMax {
		return skip(CodeDuplicate, "it says the same as %s", o.name)
	}

	o.copies = append(o.copies, name)
	return skip(CodeDuplicate, "it says the same as %s, whose title now names it", o.name)
}

// nameCopies appends the names of the copies to the titles of the original's passages, so that a
// search for a copy finds them.
func (o *original) nameCopies(passages []library.Passage) {
	if len(o.copies) == 0 {
		return
	}
	for i := o.from; i < o.to; i++ {
		passages[i].Title += " (also " + strings.Join(o.copies, ", ") + ")"
	}
}
