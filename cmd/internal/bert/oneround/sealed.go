package oneround

import (
	crypto "crypto/rand"
	"fmt"
	"math/rand/v2" //nolint:depguard // seeded, and only simulates rounding for the report
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/internal/bert"
	"github.com/cerberus-host/cerberus/internal/seal/blind"
	"github.com/cerberus-host/cerberus/internal/seal/face"
)

// sealedLabelsMax is the most logits that fit into an answer beside the range flag.
const sealedLabelsMax = 16

// Sealed is the part of a [Report] that only a sealed Brain has.
type Sealed struct {
	// Bits is the length of an answer with its range flag, and AnswerBytes that of its message.
	Bits        int `json:"bits"`
	AnswerBytes int `json:"answer_bytes"`
	// Rounding is the most that rounding changes a logit.
	Rounding float64 `json:"rounding"`
	// BaseEmbeddings reports that the module has the embeddings of [Options.Base].
	BaseEmbeddings bool `json:"base_embeddings"`
	// MemberBytes is the --memory-bytes that a member needs.
	MemberBytes int64 `json:"member_bytes"`
}

// prepareSealed checks that a model can be sealed, and returns warnings about its public parts.
func prepareSealed(m *Model, o Options) (warnings []string, err error) {
	switch labels := len(m.head.rows); {
	case !o.Sealed:
		return nil, nil
	case labels > sealedLabelsMax:
		return nil, refusef("it has %d labels, and a sealed answer has room for %d; merge some, or "+
			"import it without --sealed", labels, sealedLabelsMax)
	case o.Base != "":
		return m.takeEmbeddings(o.Base)
	}
	return []string{"the public module has this model's own embeddings; if they were fine-tuned, " +
		"they show which words the training texts had, and with which labels"}, nil
}

// sealModel ends the model with random bytes, and declares it as sealed.
func (d *draft) sealModel() {
	random := make([]byte, abi.SealedRandomBytes)
	_, _ = crypto.Read(random) // it never fails
	d.blob = slices.Concat(d.blob, random)
	m := d.manifest
	m.Model.Digest, m.Model.Bytes = abi.SumDigest(d.blob), int64(len(d.blob))
	m.Model.Sealed = &abi.Sealed{AnswerBits: face.FlagBits}
	m.Outputs = append(m.Outputs, face.FlagOutput())
}

// attachFace completes the module of a sealed Brain.
func (d *draft) attachFace(plan *fhe.Plan, o Options) (*Sealed, error) {
	f, err := face.New(d.manifest, d.program,
		&fhe.Compiled{Plan: plan, Squeezer: string(squeeze.Version6)})
	if err != nil {
		return nil, err
	}
	scheme, err := blind.New(f, d.manifest.Outputs)
	if err != nil {
		return nil, err
	}
	d.rounding = &rounding{scheme, rand.New(rand.NewPCG(0, 0))} //nolint:gosec // a simulation
	d.module, err = abi.AppendSection(d.module, f.Section(), f.Encode())
	return &Sealed{
		Bits: scheme.Bits(), AnswerBytes: scheme.AnswerBytes(), BaseEmbeddings: o.Base != "",
		Rounding:    scheme.Errors()[bert.Output] * d.classifier.LogitScale,
		MemberBytes: f.Cost.MemberMegabytes() * 1e6,
	}, err
}

// rounding simulates the blinding of a member and the check of a client.
type rounding struct {
	scheme *blind.Scheme
	random *rand.Rand
}

func (r *rounding) apply(results map[string][]float64) (map[string][]float64, error) {
	if results = r.scheme.Simulate(results, r.random); r.scheme.FlagRaised(results) {
		return nil, fmt.Errorf("%w: the range flag is raised", fhe.ErrRange)
	}
	return results, nil
}

func (s *Sealed) publicText() string {
	owner := "this model's"
	if s.BaseEmbeddings {
		owner = "the base model's"
	}
	return fmt.Sprintf("the tokeniser, %s embeddings, sizes, labels, cost, the inputs' levels, and "+
		"the logits' bound as a power of two", owner)
}

func (s *Sealed) text(line func(title, format string, args ...any)) {
	line("public", "%s", s.publicText())
	line("an answer", "%d bits with its range flag; rounding changes a logit by at most %.2g", s.Bits,
		s.Rounding)
	line("a copy", "of BERT-tiny gave the same label for 75 %% of new texts after 250 answers, and "+
		"for 89 %% after 1,000; a dishonest client may need fewer; as with any scoring API, forbid "+
		"that by contract")
	line("members", "need --memory-bytes %dMB", s.MemberBytes/1e6)
}
