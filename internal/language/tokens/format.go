package tokens

// Magic begins every table. Its last byte is the version of the format, which docs/FORMATS.md
// describes.
const Magic = "TOK\x01"

// The sections of a table, in the order in which they follow [Magic]. Each one is preceded by its
// length.
const (
	SectionSettings       = iota // the model, its flags and its parameters
	SectionNormalisers           // steps
	SectionSplitters             // steps
	SectionClasses               // ranges of code points with their Class
	SectionLowercase             // a trie from a character to its replacement
	SectionDecompositions        // a trie from a character to its full canonical decomposition
	SectionCompositions          // a trie from two characters to their composition
	SectionAddedRaw              // a trie of the added tokens to match before normalisation
	SectionAddedNormal           // a trie of the added tokens to match after normalisation
	SectionPieces                // a trie from a token's text to its ID
	SectionContinuations         // the same for the WordPiece tokens that continue a word
	SectionBytes                 // the fallback token of each byte, plus one
	SectionMergeIndex            // for each token, the index of the first merge that begins with it
	SectionMerges                // right token, rank and result of each merge
	Sections
)

// The models, which turn a word into tokens.
const (
	ModelBPE = iota + 1
	ModelWordPiece
	ModelUnigram
)

// The flags of [ModelBPE].
const (
	FlagByteLevel    = 1 << iota // merging starts from bytes instead of characters
	FlagIgnoreMerges             // a word that is a token is not merged
	FlagFuseUnknown              // adjacent unknown characters yield one token
)

// The flags of an added token.
const (
	AddedSpecial    = 1 << iota // it stays text, but hides the added tokens that it overlaps
	AddedSingleWord             // it does not match next to a character of class Word
	AddedStripLeft              // it absorbs the white space before it
	AddedStripRight             // it absorbs the white space after it
)

// The normalisers. A step has two arguments, a and b, which most kinds leave empty.
const (
	NormaliseClean      = iota + 1 // drop class Unprintable, and turn white space into spaces
	NormaliseIdeographs            // put spaces around class Ideograph
	NormaliseAccents               // drop class Accent
	NormaliseLowercase
	NormaliseNFD
	NormaliseNFC
	NormaliseCharacterMap // apply SentencePiece's double array a with its replacements b
	NormalisePrepend      // put a before a text that is not empty
	NormaliseReplace      // replace a by b
	NormaliseSpaceRuns    // replace two or more spaces by b
	NormaliseStripLeft
	NormaliseStripRight
)

// The splitters, which cut a text into words. They take no arguments.
const (
	SplitGPT2        = iota + 1 // GPT-2's pattern
	SplitQwen2                  // Qwen2's pattern
	SplitLlama3                 // Llama 3's pattern
	SplitDigits                 // isolate each character of class Digit
	SplitDigitRuns              // isolate each run of class Digit
	SplitPunctuation            // isolate each character of class Punctuation
	SplitWhitespace             // cut at white space, and drop it
	SplitMarks                  // cut before each SpaceMark
	SplitMarkSpaces             // do not cut, but replace each space by SpaceMark
	SplitPrefixMark             // do not cut, but make each word begin with SpaceMark
	SplitPrefixFirst            // the same for the word at the start of the text only
	SplitPrefixSpace            // do not cut, but make each word begin with a space
)

// SpaceMark is SentencePiece's substitute for a space.
const SpaceMark = "▁"

const (
	// StepsMax bounds the number of normalisers, and the number of splitters.
	StepsMax = 8
	// KeyBytesMax bounds the keys of a trie.
	KeyBytesMax = 1024
)

// Class holds the properties of a character. Its top byte is the canonical combining class.
type Class uint32

// The properties that normalisers, splitters and added tokens test.
const (
	Letter      Class = 1 << iota // \p{L} in a pattern
	Number                        // \p{N} in a pattern
	Space                         // \s in a pattern
	Digit                         // a number to the Digits pre-tokeniser
	Punctuation                   // punctuation to BERT
	Unprintable                   // a control character to BERT
	Ideograph                     // a Chinese character to BERT
	Accent                        // a non-spacing mark to BERT
	Word                          // \w next to an added token

	// The remaining properties delimit grapheme clusters, as in Unicode Standard Annex 29.

	Control
	Extend
	Joiner
	SpacingMark
	Prepend
	HangulL
	HangulV
	HangulT
	HangulLV
	HangulLVT
	Regional
	Pictograph
	Consonant
	Linker
	ConjunctExtend
)

// CombiningShift is the position of the canonical combining class in a [Class].
const CombiningShift = 24

// uint24 returns the little-endian number at b[at:], or 0 if b is too short for it.
func uint24(b []byte, at int) int {
	if at < 0 || at+3 > len(b) {
		return 0
	}
	return int(b[at]) | int(b[at+1])<<8 | int(b[at+2])<<16
}

// field splits off the bytes that a 24-bit length at the start of b announces.
func field(b []byte) (value, rest []byte, ok bool) {
	end := 3 + uint24(b, 0)
	if end > len(b) {
		return nil, nil, false
	}
	return b[3:end], b[end:], true
}
