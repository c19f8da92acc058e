package convert

import (
	"cmp"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/language/spec"
)

const (
	// textsTensor holds the text of every token.
	textsTensor = "texts"
	// outputBound is the largest value that the executor produces.
	outputBound = 1 << 30
	// A message may have this many bytes for each token of the context, within the two bounds.
	// Tokenising textBytesMax bytes takes up to half of the gas that encode may use.
	textBytesPerToken = 32
	textBytesMin      = 64 << 10
	textBytesMax      = 256 << 10
)

// manifest returns the source manifest, whose tensors still refer to the safetensors.
func (m *model) manifest(o Options, tensors []abi.Tensor) *abi.Manifest {
	manifest := &abi.Manifest{
		Manifest: abi.ManifestVersion, ABI: abi.Version, Name: o.Name,
		Version: cmp.Or(o.Commit[:min(len(o.Commit), 12)], "1"),
		Task:    m.task, Params: abi.ParamsMasked,
		Request: []abi.Field{{
			Name: abi.MessageText, Type: abi.FieldText,
			MaxBytes: min(max(textBytesPerToken*m.context, textBytesMin), textBytesMax),
		}},
		Inputs: []abi.Input{{
			Name: abi.InputTokens, Packing: abi.PackTokens, Length: m.context, Bound: m.Vocabulary,
		}},
		Outputs:     []abi.Output{{Name: spec.Output, Length: m.Width, Bound: outputBound}},
		Model:       &abi.Model{Tensors: tensors},
		IntendedUse: m.intendedUse(o),
		LimitsOfUse: "The weights are quantised to 8 bits, so results can differ from the original " +
			"model's. The limitations in its model card apply.",
	}
	switch m.task {
	case abi.TaskChat:
		manifest.Outputs[0].Length = m.Vocabulary
		manifest.Chat = &abi.Chat{End: m.end, Texts: textsTensor}
		texts := abi.Tensor{Name: textsTensor, Type: abi.Int8}
		manifest.Model.Tensors = append(manifest.Model.Tensors, texts)
	case abi.TaskClassify:
		manifest.Outputs[0].Length = len(m.Encoder.Labels)
		manifest.Answer.Labels = m.Encoder.Labels
	}
	return manifest
}

func (m *model) intendedUse(o Options) string {
	purpose := "Continues a text"
	switch {
	case m.task == abi.TaskClassify:
		purpose = "Classifies a text"
	case m.task == abi.TaskEmbed:
		purpose = "Computes the embedding of a text"
	case m.templated:
		purpose = "Answers in a conversation"
	}
	source := cmp.Or(o.Source, "a local directory")
	if o.Commit != "" {
		source += " at commit " + o.Commit
	}
	return fmt.Sprintf("%s. A %s imported from %s. Licence: %s.", purpose, m.architecture, source,
		abi.Printable(cmp.Or(o.Licence, "unknown"), abi.LabelBytesMax))
}
