package exact

import (
	"errors"
	"fmt"
	"sort"
	"strings"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/ensemble"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/show"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/cmd/internal/author/sealing"
	"github.com/cerberus-host/cerberus/internal/seal/face"
	"github.com/cerberus-host/cerberus/internal/seal/garble"
)

// checkGarbledSize refuses a forest whose garbled answers would be too large. It tries each remedy
// before it recommends it. base is the forest from which f was made.
func (s *sealer) checkGarbledSize(e *ensemble.Ensemble, base, f *keyedForest) error {
	check := func(trees sealing.Forest) error {
		trees.AnswerBits = s.Options.AnswerBits
		_, err := trees.Garble(nil)
		return err
	}
	err := check(f.Forest)
	if !errors.Is(err, garble.ErrTooLarge) {
		return err
	}

	var remedies []string
	fitsWith := func(l listing) bool {
		return check(base.keyed(e, l, s.Judge.Labels == nil).Forest) == nil
	}
	if !s.Options.PublicCuts && s.Options.RoundCuts == 0 {
		if fitsWith(listing{round: 256}) {
			remedies = append(remedies, "use --round-cuts 256 (approximate)")
		}
		if fitsWith(listing{public: true}) {
			remedies = append(remedies, "use --public-cuts (publishes the thresholds)")
		}
	}

	// Keeping one tree in reserve leaves room for the last, which holds the offset.
	trees := len(f.Trees) - 1
	fitting := sort.Search(trees, func(n int) bool { return check(f.Prefix(n+2)) != nil })
	if fitting > 0 {
		remedies = append(remedies, "train at most "+show.Count(fitting, "tree")+" of this size")
	}

	return spec.Problem{
		What: fmt.Sprintf("for %s with %d leaves on keys of %d bits in all, %v",
			show.Count(trees, "tree"),
			sealing.Leaves(f.Trees...), keyBits(f.columns), err),
		Try: strings.Join(append(remedies, "omit --garbled"), ", or "),
	}
}

// garbling describes the garbled rows of a finished forest. single is the face of its first Plan.
func (f *keyedForest) garbling(single *face.Face, allowed bool) *sealing.Garbling {
	garbled, err := f.Garble(nil)
	if err != nil {
		return &sealing.Garbling{Problem: err.Error()}
	}
	return sealing.NewGarbling(garbled, single, allowed)
}
