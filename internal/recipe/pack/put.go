package pack

import (
	"bytes"
	"fmt"

	"github.com/cerberus-host/cerberus/internal/recipe"
	"github.com/cerberus-host/cerberus/internal/wasmdata"
)

// A mark precedes the address of the buffer for a recipe in a guest's memory, and identifies the
// buffer's size. The first guest has a smaller buffer than the later ones.
const (
	mark          = "\xcerecipe of 4 MiB"
	firstMark     = "\xcecerberus recipe"
	firstBytesMax = 1<<18 - 1
)

// Put returns a copy of a guest with the recipe in its memory.
func Put(guest []byte, r *recipe.Recipe) ([]byte, error) { return put(guest, []byte(r.Text())) }

func put(guest, text []byte) ([]byte, error) {
	found, limit := mark, recipe.BytesMax
	if bytes.Contains(guest, []byte(firstMark)) {
		found, limit = firstMark, firstBytesMax
	}
	if len(text) > limit {
		return nil, fmt.Errorf("%w: it has %d bytes; the limit of its guest is %d", recipe.ErrRecipe,
			len(text), limit)
	}
	return wasmdata.Put(guest, found, text)
}
