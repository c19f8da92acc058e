package extract

import (
	"regexp"
	"strings"

	"github.com/cerberus-host/cerberus/internal/ingest"
)

// titleMax is how long a first line can be that is the title of a plain text.
const titleMax = 100

// colours are what a terminal takes for colours and the like.
var colours = regexp.MustCompile("\x1b\\[[0-9;?]*[A-Za-z]")

// textOf returns the text of a file, without colours and spaces of special kinds.
func textOf(raw []byte) (string, error) {
	text, err := ingest.Text(raw)
	if err != nil {
		return "", err
	}
	return strings.ReplaceAll(colours.ReplaceAllString(text, ""), "\u00a0", " "), nil
}

// readText reads a plain text. A first line that stands alone is its title.
func readText(raw []byte) (*document, error) {
	text, err := textOf(raw)
	if err != nil {
		return nil, err
	}
	d := &document{}
	text = tidy(text)
	first, rest, found := strings.Cut(text, "\n\n")
	if found && len(first) <= titleMax && !strings.Contains(first, "\n") {
		d.title, text = label(first), rest
	}
	d.add(text)
	return d, nil
}
