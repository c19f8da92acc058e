package pack

import (
	"bytes"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/recipe"
	"github.com/cerberus-host/cerberus/internal/seal/face"
	"github.com/cerberus-host/cerberus/internal/wasmdata"
)

// Taken is what a module was made of.
type Taken struct {
	Recipe *recipe.Recipe
	// Guest is zero if the module's code is none that this program has.
	Guest abi.Digest
	text  []byte
}

// begin is what the text of every recipe begins with, whatever its version.
const begin = "cerberus recipe "

// Take returns the recipe of a module file, and nil if there is none that this program can read. It
// is quick for every module, and runs nothing of it.
func Take(module []byte) *Taken {
	if len(module) > abi.ModuleBytesMax {
		return nil
	}
	text, err := wasmdata.Last(module)
	if err != nil || len(text) > recipe.BytesMax || !bytes.HasPrefix(text, []byte(begin)) {
		return nil
	}
	r, err := recipe.Parse(strings.ToValidUTF8(string(text), "\uFFFD"))
	if err != nil {
		return nil
	}
	return &Taken{Recipe: r, Guest: guestOf(module, text), text: text}
}

// guestOf returns the known guest that becomes the module with that recipe, or zero.
func guestOf(module, text []byte) abi.Digest {
	for _, section := range []string{
		abi.ManifestSection, abi.AboutSection, face.Section, face.BlockSection,
	} {
		var err error
		if module, err = abi.RemoveSection(module, section); err != nil {
			return abi.Digest{}
		}
	}

	// The digest identifies the code without unpacking a guest. It does not cover the address or the
	// form of the recipe's segment, so the module is also made again.
	code, err := wasmdata.WithoutLast(module)
	digest := abi.SumDigest(code)
	if err != nil || !slices.Contains(Guests(), digest) {
		return abi.Digest{}
	}
	if made, err := put(code, text); err != nil || !bytes.Equal(made, module) {
		return abi.Digest{}
	}
	return digest
}

// Replaceable reports whether the module's guest is older than the newest, and encodes and decodes
// its recipe in the same way. That is not promised for the two oldest guests.
func (t *Taken) Replaceable() bool {
	const oldest = 2
	all := Guests()
	return slices.Contains(all[oldest:len(all)-1], t.Guest) && CheckLines(t.Guest, t.Recipe) == nil
}

// Fastest returns a module that encodes and decodes like the one that t was taken from. Its infer
// must not be used.
//
// The newest guest gives the same results as those of earlier imports in a fraction of the time, so
// it replaces one that is [Taken.Replaceable]. All other modules are returned as they are.
func (t *Taken) Fastest(module []byte) ([]byte, error) {
	if !t.Replaceable() {
		return module, nil
	}

	manifest, err := abi.CustomSection(module, abi.ManifestSection)
	if err != nil {
		return nil, err
	}
	code, _, err := Guest(abi.Digest{})
	if err == nil {
		code, err = put(code, t.text)
	}
	if err != nil {
		return nil, err
	}
	return abi.AppendSection(code, abi.ManifestSection, manifest)
}
