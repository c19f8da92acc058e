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
	return &Taken{Recipe: r, Guest: guestOf(module, text, GuestFor(r)), text: text}
}

// guestOf makes the module again with every guest that this program has, the likely one first.
func guestOf(module, text []byte, likely abi.Digest) abi.Digest {
	for _, section := range []string{
		abi.ManifestSection, abi.AboutSection, face.Section, face.BlockSection,
	} {
		var err error
		if module, err = abi.RemoveSection(module, section); err != nil {
			return abi.Digest{}
		}
	}
	for _, d := range slices.Backward(append(slices.DeleteFunc(Guests(), likely.Equal), likely)) {
		code, _, err := Guest(d)
		if err != nil {
			continue
		}
		if made, err := put(code, text); err == nil && bytes.Equal(made, module) {
			return d
		}
	}
	return abi.Digest{}
}

// Fastest returns a module that encodes and decodes like the one that t was taken from.
//
// A forest's module has an old guest, which old clients recognise (see [GuestFor]). The newest
// guest finds the same keys in a fraction of the time, so it replaces a recognised one. All other
// modules are returned as they are.
func (t *Taken) Fastest(module []byte) ([]byte, error) {
	forest, _ := forestLines(t.Recipe)
	if !forest || t.Guest.IsZero() || CheckLines(t.Guest, t.Recipe) != nil {
		return module, nil //nolint:nilerr // The module's own guest reports the unknown line.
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
