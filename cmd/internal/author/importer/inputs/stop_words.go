package inputs

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
)

// englishStopWords is the list that scikit-learn uses for stop_words="english"; see NOTICE.
//
//nolint:misspell // The list has these spellings.
const englishStopWords = `
a about above across after afterwards again against all almost alone along already also although
always am among amongst amoungst amount an and another any anyhow anyone anything anyway anywhere
are around as at back be became because become becomes becoming been before beforehand behind being
below beside besides between beyond bill both bottom but by call can cannot cant co con could
couldnt cry de describe detail do done down due during each eg eight either eleven else elsewhere
empty enough etc even ever every everyone everything everywhere except few fifteen fifty fill find
fire first five for former formerly forty found four from front full further get give go had has
hasnt have he hence her here hereafter hereby herein hereupon hers herself him himself his how
however hundred i ie if in inc indeed interest into is it its itself keep last latter latterly least
less ltd made many may me meanwhile might mill mine more moreover most mostly move much must my
myself name namely neither never nevertheless next nine no nobody none noone nor not nothing now
nowhere of off often on once one only onto or other others otherwise our ours ourselves out over own
part per perhaps please put rather re same see seem seemed seeming seems serious several she should
show side since sincere six sixty so some somehow someone something sometime sometimes somewhere
still such system take ten than that the their them themselves then thence there thereafter thereby
therefore therein thereupon these they thick thin third this those though three through throughout
thru thus to together too top toward towards twelve twenty two un under until up upon us very via
was we well were what whatever when whence whenever where whereafter whereas whereby wherein
whereupon wherever whether which while whither who whoever whole whom whose why will with within
without would yet you your yours yourself yourselves`

// findStopWords restores the removal of stop words, which skl2onnx leaves out of the file. It
// matters only for terms of several words, which span the removed ones. A word was removed if it is
// frequent in the texts, but part of no term.
func (w *Words) findStopWords(texts []string) {
	if w.splitter.characters() ||
		!slices.ContainsFunc(w.Terms, func(term string) bool { return strings.Contains(term, " ") }) {
		return
	}

	known := make(map[string]bool)
	for _, term := range w.Terms {
		for word := range strings.SplitSeq(term, " ") {
			known[word] = true
		}
	}

	split := w.splitter.function()
	unknown := make(map[string]int) // the number of texts that have a word
	for _, text := range texts {
		for _, word := range num.Distinct(split(text)) {
			if !known[word] {
				unknown[word]++
			}
		}
	}

	english := strings.Fields(englishStopWords)
	uses := 0
	for _, word := range english {
		uses += unknown[word]
	}

	if uses > len(texts)/10 && !slices.ContainsFunc(english, func(s string) bool { return known[s] }) {
		w.stop = english
		w.tokenizer.SetSplit(func(text string) []string {
			return slices.DeleteFunc(split(text), func(word string) bool {
				_, found := slices.BinarySearch(english, word)
				return found
			})
		})
		w.notes = append(w.notes, fmt.Sprintf("English stop words are removed from %q before terms of "+
			"several words are counted, as in scikit-learn: the vocabulary has none of them, and the file "+
			"does not record that step", w.field))
	}

	for _, word := range slices.Sorted(maps.Keys(unknown)) {
		if n := unknown[word]; n > max(5, len(texts)/5) && !slices.Contains(w.stop, word) {
			w.notes = append(w.notes, fmt.Sprintf("the word %.40q is frequent in %q, but part of no term: "+
				"if it was a stop word in training, the file counts terms of several words differently from the "+
				"trained model; check that with --original", word, w.field))
			return
		}
	}
}
