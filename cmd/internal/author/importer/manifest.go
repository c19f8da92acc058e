package importer

import (
	"cmp"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
)

// output returns the manifest's entry for the scores of a network.
func (f *fitted) output() abi.Output {
	return abi.Output{
		Name: scoreVector, Length: len(f.layers[len(f.layers)-1].arguments[0].offset),
		Bound: bound(f.limit),
	}
}

// manifest returns the Brain's manifest without its outputs.
func (job *Job) manifest(tensors []abi.Tensor, length int) *abi.Manifest {
	t := job.table
	m := &abi.Manifest{
		Manifest: abi.ManifestVersion, Name: job.options.Name, Task: abi.TaskClassify,
		Version: cmp.Or(job.options.Version, "1.0.0"), Request: t.client.request(),
		Inputs: []abi.Input{{
			Name: inputVector, Packing: abi.PackSlots, Length: max(length, len(t.client.slots)), Bound: 1,
		}},
		Model:       &abi.Model{File: modelFile, Tensors: tensors},
		Answer:      abi.Answer{Labels: job.judge.labels, Numbers: job.judge.numbers},
		IntendedUse: cmp.Or(job.options.IntendedUse, t.client.summary(job.options.Name)),
	}
	if job.options.Sealed {
		m.Model.Sealed = &abi.Sealed{AnswerBits: job.options.AnswerBits}
	}
	if job.judge.labels == nil {
		m.Task = abi.TaskRegress
	} else if job.judge.named() && slices.ContainsFunc(m.Answer.Labels, func(l string) bool {
		return strings.Trim(l, "abcdefghijklmnopqrstuvwxyz0123456789_") != ""
	}) {
		m.Answer.Numbers = slices.Clone(m.Answer.Labels) // names of any other kind have to be declared
		if job.judge.ending.shares() {
			m.Answer.Numbers = append(m.Answer.Numbers, confidence)
		}
	}
	return m
}

// summary returns the default description of a Brain. It names the first columns, which say more to
// a search than the model's name.
func (c *client) summary(name string) string {
	const columnsMax, bytesMax = 12, 40
	var names []string
	for _, col := range c.columns {
		if col.asked() && !c.picture && len(names) < columnsMax {
			names = append(names, abi.Printable(col.name, bytesMax))
		}
	}
	text := "Gives the answers of the trained model " + name
	if len(names) > 0 {
		text += ", from " + strings.Join(names, ", ")
	}
	if len(names) > 0 && c.asked() > len(names) {
		text += " and more"
	}
	return text + "."
}

// gridLimits is the limit of use of sealed trees. Only the author sees the import's report, and the
// error bound that a client prints covers rounding alone.
const gridLimits = "Not for exact agreement with the trained model: a value near a threshold can " +
	"take the other branch, which the error bound does not cover."

// about describes the inputs, for the author to correct and to add units to. Clients take their
// warnings from it, and refuse a number outside a range that is not advisory. If the section would
// be too large, it goes without the longest descriptions.
func (c *client) about(name, notFor string) *about.Section {
	text := about.Text{Title: name, NotFor: notFor, Inputs: make(map[string]about.Input)}
	var described []string
	sizes := make(map[string]int)
	for _, col := range c.columns {
		if !col.asked() {
			continue
		}
		// An additive model has a bin or a substitute for each value that may be missing.
		text.WarnMissing = text.WarnMissing || col.empty && !col.banded
		if in := c.describe(&col); in.Min != nil || in.Max != nil || in.Categories != nil {
			text.Inputs[col.name], described = in, append(described, col.name)
			sizes[col.name] = len(in.Categories)
		}
	}
	slices.SortStableFunc(described, func(a, b string) int { return cmp.Compare(sizes[a], sizes[b]) })
	section := &about.Section{About: about.Version, Languages: map[string]about.Text{"en": text}}
	for _, name := range slices.Backward(described) {
		if file, err := indented(section); err == nil && len(file) <= about.BytesMax {
			break
		}
		delete(text.Inputs, name)
	}
	return section
}

// rangesMax is the largest number of columns whose ranges fit into a module's texts.
const rangesMax = 500

// statesRanges reports whether the module's texts can have the ranges of the columns. A projected
// model needs them only for warnings, which many ordinary rows of an embedding would get by chance.
func (c *client) statesRanges() bool {
	const warnedMax = 127
	return !c.picture && c.asked() <= rangesMax && (!c.projected || c.asked() <= warnedMax)
}

// describe returns a column's range or categories. There is no range for clamped numbers, which
// clients must not refuse, nor for pixels or very many columns. A number that is too large for the
// vector is refused in any case.
func (c *client) describe(col *column) (in about.Input) {
	if col.ranged() && c.outside != OutsideClamp && c.statesRanges() {
		in.Range = about.Range{Min: &col.low, Max: &col.high, Advisory: c.warns()}
		if v, ok := col.sentinel(); ok {
			in.Missing = &v
		}
	}
	if col.limits != nil && c.statesRanges() {
		in.Range = *col.limits
	}
	for _, code := range col.codes {
		in.Categories = append(in.Categories, number(code))
	}
	if col.values != nil && col.long() && !col.unlisted && len(col.choices()) > 0 {
		in.Categories = col.choices()
		in.Help = abi.Printable("The model was trained on "+list(in.Categories)+".", about.ProseBytesMax)
		if abi.ValidLabel(in.Categories[0]) {
			in.Example = in.Categories[0]
		}
	}
	return in
}
