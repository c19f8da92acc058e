package tokens

import (
	"encoding/binary"
	"math"
	"unicode/utf8"
)

// A path is the best way found so far to encode a prefix of a word.
type path struct {
	score  float64
	token  int32 // its last token
	length int32 // the bytes that this token covers; 0 if there is no path yet
}

// unigram appends the tokens of a word that have the highest sum of scores, by Viterbi's algorithm.
// Adjacent unknown characters yield one token.
func (e *encoder) unigram(word string) {
	e.paths = append(e.paths[:0], make([]path, len(word)+1)...)
	for at := 0; at < len(word); {
		_, size := utf8.DecodeRuneInString(word[at:])
		known := false
		for s := e.trie(SectionPieces).search(word[at:]); s.next(); {
			e.extend(at, s.length, int32(uint24(s.value, 0)), score(s.value))
			known = known || s.length == size
		}
		if !known {
			e.extend(at, size, e.unknown, e.unknownScore)
		}
		at += size
	}
	before := len(e.out)
	for at := len(word); at > 0; at -= int(e.paths[at].length) {
		token := e.paths[at].token
		if token != e.unknown || len(e.out) == before || e.out[len(e.out)-1] != token {
			e.out = append(e.out, token)
		}
	}
	for i, j := before, len(e.out)-1; i < j; i, j = i+1, j-1 {
		e.out[i], e.out[j] = e.out[j], e.out[i]
	}
}

// extend continues the path that ends at the given offset with a token, if no path to the token's
// end is as good.
func (e *encoder) extend(at, length int, token int32, score float64) {
	score += e.paths[at].score
	if end := &e.paths[at+length]; end.length == 0 || score > end.score {
		*end = path{score: score, token: token, length: int32(length)}
	}
}

// score decodes the score behind the token in a value of [SectionPieces]: the nearest float32, and
// the distance from there in units of the last place of a float64.
func score(value []byte) float64 {
	if len(value) < 7 {
		return 0
	}
	near := float64(math.Float32frombits(binary.LittleEndian.Uint32(value[3:])))
	distance, _ := binary.Varint(value[7:])
	return math.Float64frombits(math.Float64bits(near) + uint64(distance))
}
