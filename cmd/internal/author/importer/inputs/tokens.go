package inputs

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
	"github.com/cerberus-host/cerberus/internal/recipe"
	"github.com/cerberus-host/cerberus/internal/recipe/pytext"
)

// splitKind is a way to split a text into tokens. Each has its own line in a recipe.
type splitKind int

const (
	splitRuns       splitKind = iota // [recipe.Tokens]
	splitWords                       // [recipe.Words]
	splitCharacters                  // [recipe.Characters]
)

// splitter describes how a model splits a text into tokens.
type splitter struct {
	kind  splitKind
	lower bool
	// set is a set of characters as recipes write it. least and most bound the length of a token.
	set         string
	least, most int
}

const (
	// wordClass is Python's \w in the syntax of Go and of onnxruntime.
	wordClass = `[\pL\pN_]`
	// exportedPattern is the pattern that skl2onnx writes in place of scikit-learn's default,
	// (?u)\b\w\w+\b.
	exportedPattern = `[a-zA-Z0-9_]+`
	// leastMax bounds the length that a pattern may ask of a token.
	leastMax = 1000
)

// runPattern matches a pattern for runs of one class of characters. Its groups are the first word
// boundary, the repeated class, the class, the least count, and the last word boundary.
var runPattern = regexp.MustCompile(`^(?:\(\?u\))?(\\b)?` +
	`((\\w|\\S|\[\\w\]|\[\\pL\\pN_\]|\[[^\[\]\\]+\])+)(?:\+|\{([1-9]\d{0,2}),\})(\\b)?$`)

// splitterOf returns the splitter that a Tokenizer describes.
func splitterOf(n *onnx.Node) (splitter, error) {
	s := splitter{least: n.Int("mincharnum", 1)}
	pattern := n.Text("tokenexp", "")
	separators := n.Texts("separators")
	ok := n.Int("mark", 0) == 0
	switch {
	case pattern == ".": // skl2onnx's pattern for analyzer="char"
		s.kind, ok = splitCharacters, ok && s.least == 1
	case pattern != "":
		ok = s.readPattern(pattern) && ok
	case slices.Equal(separators, []string{""}):
		s.set = "^"
		s.most = 1
	default:
		pattern = strings.Join(separators, "|")
		ok = s.readSeparators(separators) && ok
	}

	if !ok || s.least < 1 || s.least > leastMax || s.most > 0 && s.least > s.most {
		return s, spec.Problem{
			What: fmt.Sprintf("%s splits text with the unsupported pattern %.80q", n.Name, pattern),
			Try:  `use the default token_pattern, or one for runs of one class, such as \b[a-z]{3,}\b`,
		}
	}
	return s, nil
}

// readPattern reads a pattern with the meaning that it has in Python, and reports whether it can.
func (s *splitter) readPattern(pattern string) bool {
	groups := runPattern.FindStringSubmatch(pattern)
	if groups == nil {
		return false
	}

	bounded := groups[1] != ""
	class := groups[3]
	repeats := len(groups[2]) / len(class)
	count, _ := strconv.Atoi(cmp.Or(groups[4], "1"))
	s.least = max(s.least, repeats-1+count)
	if groups[2] != strings.Repeat(class, repeats) {
		return false
	}

	switch class {
	case `\w`, `[\w]`, wordClass:
		s.kind = splitWords
		return true
	case `\S`:
		s.set = "^" + pytext.Spaces
	default:
		s.set = class[1 : len(class)-1]
	}

	if _, err := regexp.Compile("[" + s.set + "]"); err != nil || groups[1] != groups[5] {
		return false
	}
	if !bounded {
		return true
	}

	// Between word boundaries, a run of word characters is a whole word.
	s.kind = splitWords
	return strings.Trim(s.set, "-") == s.set &&
		!strings.ContainsFunc(s.set, func(r rune) bool { return r != '-' && !pytext.IsWord(r) })
}

// readSeparators reads patterns that each match one fixed character, and reports whether it can.
func (s *splitter) readSeparators(patterns []string) bool {
	hyphen := ""
	s.set = "^"
	for _, pattern := range patterns {
		parsed, err := regexp.Compile(pattern)
		if err != nil {
			return false
		}
		switch literal, whole := parsed.LiteralPrefix(); {
		case !whole || len([]rune(literal)) != 1:
			return false
		case literal == "-":
			hyphen = literal // it stands for itself only at the end
		default:
			s.set += literal
		}
	}

	s.set += hyphen
	return len(patterns) > 0
}

// characters reports whether each token is one character.
func (s splitter) characters() bool { return s.kind == splitCharacters || s.most == 1 }

// separator returns the text between the tokens of a term.
func (s splitter) separator() string {
	if s.characters() {
		return ""
	}
	return " "
}

// line returns the line of the recipe that splits the text of a field.
func (s splitter) line(field string) recipe.Line {
	letterCase := recipe.Exact
	if s.lower {
		letterCase = recipe.LowerFull
	}
	switch s.kind {
	case splitWords:
		return &recipe.Words{Field: field, Case: letterCase, Least: s.least, Characters: s.set}
	case splitCharacters:
		return &recipe.Characters{Field: field, Case: letterCase}
	default:
		return &recipe.Tokens{
			Field: field, Case: letterCase, Characters: s.set, Least: s.least, Most: s.most,
		}
	}
}

// function returns the splitter for the reference model. It uses regular expressions, as
// scikit-learn does, and not the code of the Brain that is compared with it.
func (s splitter) function() func(text string) []string {
	class := "[" + strings.NewReplacer(`\`, `\\`, `[`, `\[`, `]`, `\]`).Replace(s.set) + "]"
	repeated := fmt.Sprintf("{%d,}", s.least)
	token := class + repeated
	keep := ""
	switch {
	case s.characters():
		token = `(?s:.)`
	case s.kind == splitWords && s.set != "":
		token = wordClass + repeated
		keep = "^" + class + "+$"
	case s.kind == splitWords:
		token = wordClass + repeated
	}

	tokens := regexp.MustCompile(token)
	kept := regexp.MustCompile(keep)
	spaces := regexp.MustCompile("[" + pytext.Spaces + "]{2,}")
	return func(text string) []string {
		if s.lower {
			text = pytext.Lower(text)
		}
		if s.kind == splitCharacters {
			text = spaces.ReplaceAllLiteralString(text, " ")
		}
		return slices.DeleteFunc(tokens.FindAllString(text, -1), func(token string) bool {
			return !kept.MatchString(token)
		})
	}
}

// unreachable returns the first term that the splitter finds in no text.
func (s splitter) unreachable(terms []string) (term string, found bool) {
	split := s.function()
	for _, term := range terms {
		if term == "" || strings.Join(split(term), s.separator()) != term {
			return term, true
		}
	}
	return "", false
}
