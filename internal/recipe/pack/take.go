package pack

import (
	"bytes"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/admit/wasm"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

// Taken is what a module was made of.
type Taken struct {
	Recipe *recipe.Recipe
	// Guest is zero if the module's code is none that this program has.
	Guest abi.Digest
}

// begin is what the text of every recipe begins with, whatever its version.
const begin = "cerberus recipe "

// Take returns the recipe of a module file, and nil if there is none that this program can read. It
// is quick for every module, and runs nothing of it.
func Take(module []byte) *Taken {
	text := lastSegment(module)
	if len(text) > recipe.BytesMax || !bytes.HasPrefix(text, []byte(begin)) {
		return nil
	}
	r, err := recipe.Parse(strings.ToValidUTF8(string(text), "\uFFFD"))
	if err != nil {
		return nil
	}
	return &Taken{Recipe: r, Guest: guestOf(module, text)}
}

// lastSegment returns the content of a module's last data segment, where Put puts a recipe.
func lastSegment(module []byte) []byte {
	if len(module) > abi.ModuleBytesMax {
		return nil
	}
	sections, err := wasm.Open(module)
	for err == nil && sections.More() {
		var s wasm.Section
		if s, err = sections.Next(); err != nil || s.ID != wasm.SectionData {
			continue
		}
		count, err := s.Reader.Count("data segments", 2)
		if err != nil {
			return nil
		}
		var d wasm.Data
		for range count {
			if err := s.Reader.Data(&d); err != nil {
				return nil
			}
		}
		return s.Reader.Bytes(d.Start, d.End)
	}
	return nil
}

// guestOf makes the module again with every guest that this program has.
func guestOf(module, text []byte) abi.Digest {
	for _, section := range []string{abi.ManifestSection, abi.AboutSection} {
		var err error
		if module, err = abi.RemoveSection(module, section); err != nil {
			return abi.Digest{}
		}
	}
	for _, d := range Guests() {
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
