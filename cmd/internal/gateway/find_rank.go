package gateway

import (
	"cmp"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/internal/library/search"
	"github.com/cerberus-host/cerberus/library/embed"
)

// Candidate is an entry for [Rank].
type Candidate struct {
	Name string
	// Texts describe it, each in one language.
	Texts []string
}

// BrainCandidate describes a Brain by its title and summary in all its languages. Its not_for is
// left out, because it would attract the searches that the Brain does not serve.
func BrainCandidate(s client.Summary) Candidate {
	c := Candidate{Name: s.Record.GetName()}
	for _, text := range []client.SummaryText{s.English, s.Text} {
		line := text.Summary
		if text.Title != c.Name {
			line = text.Title + ". " + line
		}
		if !slices.Contains(c.Texts, line) {
			c.Texts = append(c.Texts, line)
		}
	}

	c.Texts = slices.AppendSeq(c.Texts, strings.Lines(s.Translations))
	c.Texts = append(c.Texts, taskNames(c.Name)...)
	return c
}

// taskNames returns the usual names of a shipped Brain's task in English, German and Japanese. They
// are not in the Brain's summary, because that would change the digest which its users have pinned.
func taskNames(brain string) []string {
	switch brain {
	case "sentiment", "sentiment-large":
		return []string{"sentiment analysis", "Stimmungsanalyse, Sentimentanalyse", "感情分析"}
	case "emotion":
		return []string{"emotion recognition", "Gefühle erkennen", "感情"}
	case "medical":
		return []string{"medical diagnosis", "medizinische Diagnose", "医療診断"}
	case "digits":
		return []string{"handwriting recognition", "Handschrifterkennung", "手書き文字認識"}
	}
	return nil
}

// spaced returns a name as lower-case words.
func spaced(name string) string {
	return strings.ToLower(strings.NewReplacer("-", " ", "_", " ").Replace(name))
}

// Rank returns the indices of all candidates, the nearest to the words first. Names that begin with
// the words lead, in alphabetical order. The others follow by their best text in [embed.Rank].
func Rank(words string, candidates []Candidate) []int {
	words = strings.TrimSpace(words)
	names := make([]string, len(candidates))
	var passages []string
	var owners []int
	for i, c := range candidates {
		names[i] = spaced(c.Name)
		for k := range max(len(c.Texts), 1) {
			passages = append(passages, names[i]+". "+cmp.Or(c.Texts[k:]...))
			owners = append(owners, i)
		}
	}

	prefix := spaced(words)
	ranked := make([]bool, len(candidates))
	var named, others []int
	for _, passage := range embed.Rank(words, passages) {
		i := owners[passage]
		switch {
		case ranked[i]:
		case strings.HasPrefix(names[i], prefix):
			named = append(named, i)
		default:
			others = append(others, i)
		}
		ranked[i] = true
	}

	slices.SortStableFunc(named, func(a, b int) int { return cmp.Compare(names[a], names[b]) })
	return append(named, others...)
}

// AnyHasWords reports whether a candidate's name begins with the words, or its name or texts have
// one of them that is not a function word. If none has, the order of [Rank] is only a guess.
func AnyHasWords(words string, candidates []Candidate) bool {
	query := search.NewLexicon(slices.Values([]string{})).Query(words, search.BuiltinScale())
	prefix := spaced(strings.TrimSpace(words))

	return slices.ContainsFunc(candidates, func(c Candidate) bool {
		return strings.HasPrefix(spaced(c.Name), prefix) ||
			len(query.Matched(c.Name+"\n"+strings.Join(c.Texts, "\n"))) > 0
	})
}
