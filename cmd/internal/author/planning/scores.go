package planning

import (
	"context"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/internal/stated"
)

// setsWithRoom returns the parameter sets in which one key may open all scores of an answer. Each
// score that a node gets to see tells it something about the key.
func (lab *laboratory) setsWithRoom(ctx context.Context) ([]string, error) {
	sets := lab.sets
	if lab.sealed() { // A seal has a far lower limit of its own.
		return sets, nil
	}

	for variant := range lab.description.Variants {
		c, err := lab.first(ctx, variant)
		if err != nil {
			return nil, err
		}

		m := lab.description.manifest()
		c.addVectors(m, false)
		scores := stated.ScoresPerRow(m.Outputs)

		index := slices.IndexFunc(sets, func(params string) bool { return scores <= scoresOf(params) })
		if index < 0 {
			return nil, c.tooManyScores(scores, scoresOf(sets[len(sets)-1]))
		}
		sets = sets[index:]
	}
	return sets, nil
}

func (c *candidate) tooManyScores(scores, limit int) error {
	longest := slices.MaxFunc(c.Outputs, func(a, b output) int { return a.Length - b.Length })
	return &MistakeError{fmt.Sprintf("%s: an answer%s would decrypt %d numbers, and one key may open "+
		"%d; decrypt only a Slice, sum the values before Decrypt, or ask for shorter arrays in turn",
		longest.Site, c.where(), scores, limit)}
}

func scoresOf(params string) int { return stated.KeyScoresMax(offeredSet(params)) }

func levelsOf(params string) int { return offeredSet(params).MaxLevel() }

func offeredSet(name string) *fhe.Params {
	p, _ := fhe.ParamsByName(name) // The names are those of [parameterSets].
	return p
}
