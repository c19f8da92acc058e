package importer

import (
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
)

func (s *search) manifest(t *table, f *fitted, w *writer) *abi.Manifest {
	m := &abi.Manifest{
		Manifest: abi.ManifestVersion, Name: s.options.Name, Version: "1.0.0", Task: abi.TaskClassify,
		Request: t.client.request(),
		Inputs: []abi.Input{{
			Name: inputVector, Packing: abi.PackSlots, Length: max(w.length, len(t.client.slots)), Bound: 1,
		}},
		Outputs: []abi.Output{{
			Name: scoreVector, Length: len(f.layers[len(f.layers)-1].arguments[0].offset),
			Bound: bound(f.limit),
		}},
		Model:  &abi.Model{File: "model.bin", Tensors: w.tensors},
		Answer: abi.Answer{Labels: s.judge.labels, Numbers: s.judge.numbers},
		IntendedUse: fmt.Sprintf("Answers what the trained model %s does. Say here what it is for.",
			s.options.Name),
	}
	if s.judge.labels == nil {
		m.Task = abi.TaskRegress
	} else if s.judge.named() && slices.ContainsFunc(m.Answer.Labels, func(l string) bool {
		return !abi.ValidName(l)
	}) {
		m.Answer.Numbers = slices.Clone(m.Answer.Labels) // names of any other kind have to be declared
		if s.judge.ending.shares() {
			m.Answer.Numbers = append(m.Answer.Numbers, "confidence")
		}
	}
	return m
}

// about has the range of each number, for the author to correct and to add units to. Clients refuse
// what is outside, so there is none if that is clamped. Pixels have none either, nor has any of
// more than rangesMax columns: what is too large for the vector is refused in any case.
func (c *client) about(name string) *about.Section {
	text := about.Text{Title: name, Inputs: make(map[string]about.Input)}
	limited := c.outside != OutsideClamp && !c.pictures() && len(c.columns) <= rangesMax
	for _, col := range c.columns {
		if limited && col.values == nil && !col.text {
			text.Inputs[col.name] = about.Input{Range: about.Range{Min: &col.low, Max: &col.high}}
		}
	}
	return &about.Section{About: about.Version, Languages: map[string]about.Text{"en": text}}
}

// rangesMax is how many ranges there is room for in a module's texts.
const rangesMax = 500
