package oneround

import (
	"bytes"
	"math"
	"os"
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/safetensors"
	"github.com/cerberus-host/cerberus/internal/language/spec"
	"github.com/cerberus-host/cerberus/internal/language/vocabulary"
)

// takeEmbeddings checks that the model has the embeddings of the base model in dir, up to the
// rounding of a 16-bit format. It then takes the base's own, so no smaller change is published.
func (m *Model) takeEmbeddings(dir string) (warnings []string, err error) {
	base, err := safetensors.Open(dir)
	if err != nil {
		return nil, refusef("--base: %w", err)
	}
	defer func() { _ = base.Close() }()
	if _, ok := base.Shape("classifier.weight"); ok {
		return nil, refusef("--base has a classifier, so it may be fine-tuned itself; name the public " +
			"pretrained model")
	}
	for _, table := range []struct{ key, name string }{
		{spec.TokenTable, "word"}, {spec.PositionTable, "position"}, {spec.TokenType, "token_type"},
	} {
		name, own := "embeddings."+table.name+"_embeddings.weight", m.source.Tensors[table.key]
		if _, ok := base.Shape(name); !ok {
			name = "bert." + name
		}
		want := []int{len(own) / m.source.Width, m.source.Width}
		if shape, _ := base.Shape(name); !slices.Equal(shape, want) {
			return nil, refusef("--base has no %s of the shape %v; name the model that was fine-tuned, "+
				"and add no tokens to it", name, want)
		}
		values, err := base.Read(name)
		if err != nil {
			return nil, refusef("--base: %w", err)
		}
		for i, v := range values {
			if !(math.Abs(own[i]-float64(v)) <= max(math.Abs(own[i])/128, 0x1p-24)) {
				return nil, refusef("its %s embeddings differ from those of --base, and would show the words "+
					"of the training texts; fine-tune it with frozen embeddings "+
					"(docs/other-uses/transformers.md), or "+
					"replace --base with --own-embeddings", table.name)
			}
			own[i] = float64(v)
		}
	}
	words, err := vocabulary.Load(os.DirFS(dir))
	if err != nil {
		return nil, refusef("--base: %w", err)
	}
	if !bytes.Equal(words.Table(), m.source.Tokeniser.Table()) {
		warnings = []string{"the tokeniser differs from that of --base; any added words are public"}
	}
	return warnings, nil
}
