package extract

import (
	"cmp"
	"strings"

	"github.com/cerberus-host/cerberus/internal/ingest"
	"github.com/cerberus-host/cerberus/internal/lazyregexp"
)

// shortTitleMax is the length up to which any first line of a plain text can be its title.
const shortTitleMax = 100

// colours are what a terminal takes for colours and the like.
var colours = lazyregexp.New("\x1b\\[[0-9;?]*[A-Za-z]")

// charsetDeclaration matches the encoding that an HTML or XML file declares.
var charsetDeclaration = lazyregexp.New(
	`(?i)<(?:meta\s[^>]*charset|\?xml\s[^>]*encoding)\s*=\s*["']?([\w:.-]+)`)

// declaredCharset returns the legacy encoding that a page declares, or "".
func declaredCharset(raw []byte) string {
	match := charsetDeclaration.FindSubmatch(raw[:min(len(raw), 4096)])
	if match == nil || ingest.CheckEncoding(string(match[1])) != nil ||
		strings.HasPrefix(strings.ToLower(string(match[1])), "utf") {
		return ""
	}
	return string(match[1])
}

// text returns the text of a file, without colours and spaces of special kinds. A legacy encoding
// is the declared one, or else that of the options, or else detected.
func (in *input) text(declared string) (string, error) {
	text, legacy, err := ingest.Decode(in.raw, cmp.Or(declared, in.options.Encoding))
	if err != nil {
		return "", err
	}
	if declared == "" {
		in.report.Encoding = legacy
	}
	return strings.ReplaceAll(colours.ReplaceAllString(text, ""), "\u00a0", " "), nil
}

// readText reads a plain text. A first line that stands alone is its title.
func readText(in *input) (*document, error) {
	text, err := in.text("")
	if err != nil {
		return nil, err
	}
	if meta, _ := frontMatter(text); meta.draft && !in.options.All {
		return nil, errDraft
	}
	d := &document{}
	text = tidy(text)
	first, rest, found := strings.Cut(text, "\n\n")
	if found && isTitle(first) {
		d.title, text = label(first), rest
	}
	d.add(text)
	return d, nil
}

// isTitle reports whether a first paragraph is a title: one line that is short, or that fits a
// label and does not end like a sentence.
func isTitle(paragraph string) bool {
	sentence := strings.TrimRight(paragraph, ".!:;。！") != paragraph
	return !strings.Contains(paragraph, "\n") &&
		(len(paragraph) <= shortTitleMax || len(paragraph) <= labelBytesMax && !sentence)
}
