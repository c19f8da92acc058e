package pack

import (
	"fmt"

	"github.com/cerberus-host/cerberus/internal/recipe"
	"github.com/cerberus-host/cerberus/internal/wasmdata"
)

// mark is what stands in the guest's memory before the address of the room for a recipe.
const mark = "\xcecerberus recipe"

// Put returns a copy of a guest with the recipe in its memory.
func Put(guest []byte, r *recipe.Recipe) ([]byte, error) {
	text := r.Text()
	if len(text) > recipe.BytesMax {
		return nil, fmt.Errorf("%w: it has %d bytes; the limit is %d", recipe.ErrRecipe, len(text),
			recipe.BytesMax)
	}
	return wasmdata.Put(guest, mark, []byte(text))
}
