package toolchain

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
)

// readAbout reads the display texts in a Brain's directory, or returns nil if there are none.
func readAbout(dir string, m *abi.Manifest) (*about.Section, error) {
	file, err := readText(filepath.Join(dir, AboutFile), about.BytesMax)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, nil //nolint:nilnil // a Brain may say nothing, and then has no section
	case err != nil:
		return nil, fmt.Errorf("read texts: %w", err)
	}
	return about.ParseSource(file, m)
}

// Texts holds a module's display texts.
type Texts struct {
	Languages map[string]about.Text `json:"languages"`
	// Problem says why readers ignore the module's section; empty if they do not.
	Problem string `json:"problem,omitempty"`
}

func readTexts(module []byte) Texts {
	s, err := about.Read(module)
	if err != nil {
		return Texts{Languages: map[string]about.Text{}, Problem: err.Error()}
	}
	return Texts{Languages: maps.Collect(maps.All(s.Languages))}
}

// lines lists the languages and the texts that each lacks.
func (t Texts) lines(m *abi.Manifest) []string {
	if t.Problem != "" {
		return []string{t.Problem}
	}
	var none *about.Section
	all := none.Words("", m)
	var out []string
	for _, tag := range slices.Sorted(maps.Keys(t.Languages)) {
		text := t.Languages[tag]
		inputs := 0
		for name := range all.Inputs {
			if text.Inputs[name].Label != "" {
				inputs++
			}
		}
		line := fmt.Sprintf("%s: %s; names %d of %d inputs", tag, cmp.Or(text.Title, "no title"), inputs,
			len(all.Inputs))
		if len(all.Labels) > 0 {
			line += fmt.Sprintf(", %d of %d labels", len(text.Labels), len(all.Labels))
		}
		if len(all.Numbers) > 0 {
			line += fmt.Sprintf(", %d of %d answered numbers", len(text.Numbers), len(all.Numbers))
		}
		out = append(out, line)
	}
	return out
}
