package pack

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

// ErrOldGuest is returned for a recipe with a line that its guest cannot follow.
var ErrOldGuest = errors.New("the guest is too old for the recipe")

// vocabulary returns the words that a released guest knows in a section: for each kind of line the
// keyword, and then the words that it chooses from. It returns nil if the guest knows them all.
func vocabulary(guest abi.Digest, s recipe.Section) []string {
	if guest.Short() == "cb57fadf8348" && s == recipe.Infer {
		return []string{
			"input", "matrix", "dot", "plus", "scale", "curve", "curves", "add", "times", "rotate", "output",
		}
	}
	if guest.Short() != "f6a13adad9c8" {
		return nil
	}
	switch s {
	case recipe.Encode:
		return []string{
			"vector", "number", "missing", "clamp", "steps > >=", "one", "only", "tokens lower exact",
			"terms", "picture", "each once log", "norm l1 l2 max", "squares", "times",
			"question > >= = missing", "is", "tree",
		}
	case recipe.Infer:
		return []string{
			"input", "matrix", "dot", "plus", "scale", "curve", "add", "times", "rotate", "output",
		}
	default:
		return []string{
			"scores", "over", "plus", "times", "numbers", "labels", "confidence",
			"form softmax sigmoid sigmoids shares margin roots minus exp log positive",
		}
	}
}

// The newest guests that lack the lines key and forest, the line cuts, and the form sum. They
// follow all other lines as the newest guest does.
const (
	lastWithoutForests = "b910f9a30a02"
	lastWithoutLists   = "bb249a104205"
	lastWithoutSums    = "10b616f45cdc"
)

// forestLines reports whether a recipe has any line for a forest, and whether it has a line cuts.
func forestLines(r *recipe.Recipe) (forest, list bool) {
	for _, line := range slices.Concat(r.Encode, r.Infer) {
		switch l := line.(type) {
		case *recipe.Key:
			forest, list = true, list || l.List != nil
		case *recipe.Forest:
			forest = true
		}
	}
	return forest, list
}

func hasSum(r *recipe.Recipe) bool {
	return slices.ContainsFunc(r.Decode, func(line recipe.Line) bool {
		form, ok := line.(*recipe.Form)
		return ok && form.Form == recipe.Sum
	})
}

// CheckLines returns an error that wraps [ErrOldGuest] if a guest does not know a line of the
// recipe.
func CheckLines(guest abi.Digest, r *recipe.Recipe) error {
	all := Guests()
	last := slices.IndexFunc(all, func(d abi.Digest) bool { return d.Short() == lastWithoutSums })
	switch forest, list := forestLines(r); {
	case slices.Contains(all[:last+1], guest) && hasSum(r):
		return fmt.Errorf("%w: guest %s does not know the form sum", ErrOldGuest, guest.Short())
	case guest.Short() == lastWithoutForests && forest:
		return fmt.Errorf("%w: guest %s does not know the lines key and forest", ErrOldGuest,
			guest.Short())
	case guest.Short() == lastWithoutLists && list:
		return fmt.Errorf("%w: guest %s does not know the line cuts", ErrOldGuest, guest.Short())
	}
	sections := []recipe.Section{recipe.Encode, recipe.Infer, recipe.Decode}
	for i, lines := range [][]recipe.Line{r.Encode, r.Infer, r.Decode} {
		known := vocabulary(guest, sections[i])
		if known == nil {
			continue
		}
		for _, l := range lines {
			words := recipe.Keywords(l)
			if !slices.ContainsFunc(known, func(kind string) bool { return covers(kind, words) }) {
				return fmt.Errorf("%w: guest %s does not know the line %q of %s", ErrOldGuest, guest.Short(),
					strings.Join(words, " "), sections[i])
			}
		}
	}
	return nil
}

// covers reports whether an entry of a vocabulary has all keywords of a line.
func covers(kind string, words []string) bool {
	known := strings.Fields(kind)
	return known[0] == words[0] &&
		!slices.ContainsFunc(words, func(w string) bool { return !slices.Contains(known, w) })
}
