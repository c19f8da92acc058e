package libraries

import (
	"context"
	"fmt"
	"iter"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/effort"
	"github.com/cerberus-host/cerberus/internal/library/search"
	"github.com/cerberus-host/cerberus/library"
	"github.com/cerberus-host/cerberus/library/embed"
)

const (
	// wordsTime is the CPU time to which reading the words of a question is padded. The longest
	// question takes 1 to 3 ms.
	wordsTime = 10 * time.Millisecond
	// rankingTime is the budget of [Options.Padded]. Eight rows of the largest size take about
	// half of it.
	rankingTime = time.Second
	// rankedOfRow bounds that time for a row of very many short passages.
	rankedOfRow = 1024
	// shortlisted is the number of passages of a downloaded library that are ranked by their text, for
	// each of the combined score and the word score.
	shortlisted = 128
)

// libraryQuestion is a question that is ready for a search.
type libraryQuestion struct {
	// truncated reports that the encoder read only the beginning of the text.
	truncated bool

	text    string
	numbers []int32
	// query and words are zero if the parts have no lexicon.
	query *search.Query
	words search.Shortlist
}

// scoredPassage is a passage with its score in a search.
type scoredPassage struct {
	library.Passage

	score int32
}

// encodeQuestion does all the work on a question that precedes a search, in a time that does not
// depend on the question. It runs before the checks of a node, which could otherwise tell them from
// the search by the pause before it.
func (l *Library) encodeQuestion(
	ctx context.Context, parts *libraryParts, text string,
) (*libraryQuestion, error) {
	l.Conn.Emit(ctx, base.Event{Phase: "encode the question"})
	q := &libraryQuestion{text: text}
	// Tables are loaded at their first use, which must not depend on the question.
	if parts.encoder == nil {
		embed.Question("Load the tables.")
	} else {
		embed.Letter('.')
		vector, truncated, err := parts.encoder.Question(ctx, text)
		if err != nil {
			return nil, fmt.Errorf("encode the question: %w", err)
		}
		q.numbers, q.truncated = search.QuestionVector(vector), truncated
	}
	effort.Pad(ctx, l.Conn.Effort, wordsTime, func() {
		if parts.encoder == nil {
			numbers := embed.Question(text)
			q.numbers = numbers[:]
		}
		if parts.lexicon != nil {
			q.query = parts.lexicon.Query(text, parts.scale)
		}
	})
	if q.query != nil {
		q.words = q.query.Shortlist()
	}
	return q, nil
}

// shortlist searches a downloaded library as nodes would, and returns its best passages.
func (p *libraryParts) shortlist(q *libraryQuestion) []scoredPassage {
	scores := make([]int32, len(p.texts))
	for i := range scores {
		for j, n := range p.vectors[i*len(q.numbers):][:len(q.numbers)] {
			scores[i] += q.numbers[j] * int32(int8(n))
		}
	}
	numbers := slices.Concat(BestScores(q.words.Combine(scores), shortlisted),
		BestScores(q.words.Words(), shortlisted))
	slices.Sort(numbers)
	var best []scoredPassage
	for _, i := range slices.Compact(numbers) {
		best = append(best, scoredPassage{p.texts[i], scores[i]})
	}
	return best
}

// rank returns the best passages, sanitized for display, and whether none seems to answer the
// question.
func (p *libraryParts) rank(q *libraryQuestion, passages []scoredPassage) ([]Passage, bool) {
	candidates := make([]search.Candidate, len(passages))
	texts := make([]library.Passage, len(passages))
	for i, passage := range passages {
		texts[i] = passage.Passage
		candidates[i] = search.Candidate{Text: passage.WholeWithPath(), Meaning: passage.score}
	}
	query := q.query
	if query == nil {
		query = search.NewLexicon(wholeTexts(texts)).Query(q.text, p.scale)
	}

	// Of equal passages in several files, only the best is shown.
	seen := make(map[string]bool)
	hits := slices.DeleteFunc(query.Rank(candidates), func(hit search.Hit) bool {
		whole := texts[hit.Candidate].Whole()
		repeated := seen[whole]
		seen[whole] = true
		return repeated
	})

	hits = hits[:min(len(hits), foundMax)]
	best := make([]Passage, len(hits))
	for i, hit := range hits {
		best[i] = cleanPassage(texts[hit.Candidate])
		best[i].Score = math.Round(hit.Score*1000) / 1000
		shown := library.Passage{
			Title: best[i].Title, Source: best[i].Source, Place: best[i].Place, Text: best[i].Text,
		}
		best[i].Matched = strings.Join(query.Matched(shown.WholeWithPath()), " ")
	}
	return best, !query.Fits(hits)
}

func wholeTexts(passages []library.Passage) iter.Seq[string] {
	return func(yield func(string) bool) {
		for _, p := range passages {
			if !yield(p.WholeWithPath()) {
				return
			}
		}
	}
}
