package search

import (
	"cmp"
	"encoding/binary"
	"errors"
	"iter"
	"maps"
	"slices"
)

// ErrLexicon is returned for bytes that are not the lexicon of a library of that size.
var ErrLexicon = errors.New("invalid word index")

const (
	// impactBits is the precision of a term's weight in a posting.
	impactBits = 3
	// A lexicon's postings take at most postingsPerPassage bytes for each passage, within
	// postingsLeast and postingsMost.
	postingsPerPassage, postingsLeast, postingsMost = 64, 1 << 20, 32 << 20
	// termsPerPassage is more than the bytes of a passage.
	termsPerPassage = 1 << 13
)

// Lexicon is the public word index of a library. It has the number of passages that contain each
// term and, for all but the most frequent terms, a posting for each of those passages.
//
// It is encoded as unsigned varints: the number of terms in all passages, and the highest count
// that has postings. Then, for each term in the order of the keys, follow the key minus the
// previous key, the count, and the postings. A posting is the number of passages skipped since the
// previous posting, times 8, plus the impact.
type Lexicon struct {
	passages int
	// length is the number of terms in all passages.
	length  uint64
	entries []entry
}

// entry is one term of a lexicon. Its postings are empty if the term is too frequent.
type entry struct {
	key, count uint32
	postings   []byte
}

// NewLexicon indexes passages, which it reads twice. It uses only integers, so the result is the
// same on all machines.
func NewLexicon(passages iter.Seq[string]) *Lexicon {
	x := new(Lexicon)
	for text := range passages {
		x.passages++
		for range terms(text) {
			x.length++
		}
	}
	type list struct {
		entry

		next int
	}
	lists, number := map[uint32]*list{}, 0
	var keys []uint32
	for text := range passages {
		keys = keys[:0]
		for t := range terms(text) {
			keys = append(keys, t.key)
		}
		slices.Sort(keys)
		for i, times := 0, 0; i < len(keys); i += times {
			for times = 1; i+times < len(keys) && keys[i+times] == keys[i]; {
				times++
			}
			l := lists[keys[i]]
			if l == nil {
				l = &list{entry: entry{key: keys[i]}}
				lists[l.key] = l
			}
			posting := uint64(number-l.next)<<impactBits | x.impact(times, len(keys))
			l.postings, l.next = binary.AppendUvarint(l.postings, posting), number+1
			l.count++
		}
		number++
	}
	for _, l := range lists {
		x.entries = append(x.entries, l.entry)
	}
	slices.SortFunc(x.entries, func(a, b entry) int { return cmp.Compare(a.key, b.key) })
	return x
}

// impact returns [Lexicon.saturation] in eighths, rounded down.
func (x *Lexicon) impact(times, length int) uint64 {
	n := 10 * uint64(times) * x.length
	return n << impactBits / (n + 3*x.length + 9*uint64(length)*uint64(x.passages))
}

// saturation returns BM25's weight, from 0 to 1, of a term that occurs so many times in a passage
// of that length. Its constants are the usual k1 = 1.2 and b = 0.75.
func (x *Lexicon) saturation(times, length int) float64 {
	relative := float64(length) * float64(x.passages) / float64(max(x.length, 1))
	return float64(times) / (float64(times) + 0.3 + 0.9*relative)
}

// Bytes encodes the lexicon. It omits the postings of the most frequent terms as far as needed to
// bound the download.
func (x *Lexicon) Bytes() []byte {
	return x.encode(min(max(postingsPerPassage*x.passages, postingsLeast), postingsMost))
}

func (x *Lexicon) encode(budget int) []byte {
	sizes, listed := map[uint32]int{}, uint32(0)
	for _, e := range x.entries {
		sizes[e.count] += len(e.postings)
	}
	for _, count := range slices.Sorted(maps.Keys(sizes)) {
		if budget -= sizes[count]; budget < 0 || sizes[count] == 0 {
			break
		}
		listed = count
	}
	b := binary.AppendUvarint(binary.AppendUvarint(nil, x.length), uint64(listed))
	previous := uint32(0)
	for _, e := range x.entries {
		b = binary.AppendUvarint(binary.AppendUvarint(b, uint64(e.key-previous)), uint64(e.count))
		if previous = e.key; e.count <= listed {
			b = append(b, e.postings...)
		}
	}
	return b
}

// ParseLexicon reads the lexicon of a library with that many passages, and keeps data. It checks
// every posting, so that no error can depend on a question.
func ParseLexicon(data []byte, passages int) (*Lexicon, error) {
	valid := true
	next := func(most uint64) uint64 {
		n, size := binary.Uvarint(data)
		if size <= 0 || n > most {
			valid = false
			return 0
		}
		data = data[size:]
		return n
	}
	all := uint64(passages)
	x := &Lexicon{passages: passages, length: next(all << 16)}
	listed, key := next(all), uint64(0)
	most, posted := min(TermsMax, all*termsPerPassage), 0
	for valid && len(data) > 0 && uint64(len(x.entries)) < most {
		step := next(1<<32 - 1 - key)
		key += step
		count := next(all)
		valid = valid && count > 0 && (step > 0 || len(x.entries) == 0)
		postings, end := data, uint64(0)
		for i := uint64(0); valid && count <= listed && i < count; i++ {
			end += next(all<<impactBits)>>impactBits + 1
			valid = valid && end <= all
		}
		postings = postings[:len(postings)-len(data)]
		posted += len(postings)
		valid = valid && posted <= postingsMost
		x.entries = append(x.entries, entry{uint32(key), uint32(count), postings})
	}
	if !valid || len(data) > 0 {
		return nil, ErrLexicon
	}
	return x, nil
}

// TermsMax bounds the different terms of a lexicon, and so the memory of its reader.
const TermsMax = 1 << 23

// Terms returns the number of different terms.
func (x *Lexicon) Terms() int { return len(x.entries) }

// find returns the index of a term's entry.
func (x *Lexicon) find(key uint32) (int, bool) {
	return slices.BinarySearchFunc(x.entries, key, func(e entry, key uint32) int {
		return cmp.Compare(e.key, key)
	})
}

// scores returns, for every passage, the sum over its postings of their impact times the weight of
// their entry. It reads all postings whatever the weights are, so its time reveals nothing of them.
func (x *Lexicon) scores(weights []int32) []int32 {
	sums := make([]int32, x.passages)
	for i, e := range x.entries {
		weight, passage := weights[i], -1
		for rest := e.postings; len(rest) > 0; {
			posting, size := binary.Uvarint(rest)
			rest = rest[size:]
			passage += int(posting>>impactBits) + 1
			// An impact stands for the middle of its eighth, so the sum is in sixteenths.
			sums[passage] += weight * int32(2*(posting&(1<<impactBits-1))+1)
		}
	}
	return sums
}
