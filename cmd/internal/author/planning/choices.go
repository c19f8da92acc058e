package planning

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
)

// ChoicesFile is the name of the file in a Brain's directory that records the build's choices.
const ChoicesFile = "choices.json"

const (
	// choicesVersion is the version of its format.
	choicesVersion = 2
	// unlimitedChoices is the version of releases up to 0.8.0. It has the same members, but gives a
	// module that states no limits of its error.
	unlimitedChoices = 1
)

// choices determine a module, given its sources. A later release may search differently or have a
// better compiler, and still builds the same module from them.
type choices struct {
	Choices int `json:"choices"`
	// Sources is the digest of the compiled code and the tables, without any secret number.
	Sources abi.Digest `json:"sources"`
	// Compiler is the version of the compiler that judged the candidates.
	Compiler      string `json:"compiler"`
	Params        string `json:"params"`
	ToleranceBits int    `json:"tolerance_bits"`
	// AnswerBits and Blocks are set only for a sealed Brain.
	AnswerBits int  `json:"answer_bits,omitempty"`
	Blocks     bool `json:"blocks,omitempty"`
	// Layouts has one for each combination of public arguments.
	Layouts []layout `json:"layouts"`
}

func sourcesDigest(code []byte, d *description) abi.Digest {
	return abi.SumDigest([]byte(abi.SumDigest(code).String() + d.publicTables.text()))
}

// parseChoices returns the stored choices, or nil if there are none or the sources have changed.
func parseChoices(file []byte, sources abi.Digest, d *description) (*choices, error) {
	if file == nil {
		return nil, nil //nolint:nilnil // The first build has no choices.
	}

	c := new(choices)
	decoder := json.NewDecoder(bytes.NewReader(file))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(c); err != nil {
		return nil, staleChoices(err)
	}
	if c.Choices < unlimitedChoices || c.Choices > choicesVersion {
		return nil, staleChoices(fmt.Errorf("it has version %d, and this program reads up to %d",
			c.Choices, choicesVersion))
	}
	if !c.Sources.Equal(sources) {
		return nil, nil //nolint:nilnil // They were made for other sources.
	}

	validBits := !d.sealed() || c.AnswerBits >= abi.AnswerBitsMin && c.AnswerBits <= abi.AnswerBitsMax
	if !validBits || len(c.Layouts) != d.Variants || !slices.Contains(parameterSets(), c.Params) ||
		slices.ContainsFunc(c.Layouts, func(l layout) bool { return !l.valid() }) {
		return nil, staleChoices(errNotOffered)
	}
	return c, nil
}

var errNotOffered = errors.New("it has choices that no build makes")

func (l layout) valid() bool {
	offered := func(o layout) bool { return o.Gain == l.Gain && o.Boost == l.Boost }
	outOfRange := func(degree int) bool { return degree < 1 || degree > abi.PolyDegreeMax }
	return slices.ContainsFunc(layoutsFor(nil), offered) && !slices.ContainsFunc(l.Degrees, outOfRange)
}

func staleChoices(cause error) error {
	return fmt.Errorf("%s cannot be used; delete it to plan again, which may change the module's "+
		"digest: %w", ChoicesFile, cause)
}

func (c *choices) file() ([]byte, error) {
	text, err := json.MarshalIndent(c, "", "  ")
	return append(text, '\n'), err
}
