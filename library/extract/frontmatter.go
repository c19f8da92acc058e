package extract

import (
	"strings"

	"github.com/cerberus-host/cerberus/internal/lazyregexp"
)

// metadata is the part of a document's front matter that matters to a library.
type metadata struct {
	title string
	draft bool
}

var (
	// fieldLine matches a key and its value in YAML, TOML or JSON.
	fieldLine = lazyregexp.New(`^([ \t]*)["']?([\pL\pN_$][\pL\pN_. -]*?)["']?[ \t]*[:=](.*)$`)
	// fieldStart matches the first line of front matter: a field, a comment or a TOML table.
	fieldStart = lazyregexp.New(`^\s*(?:["']?[\pL\pN_$][\pL\pN_. -]*["']?[ \t]*[:=]|#|\[|---)`)
)

// frontMatter separates a text from the YAML, TOML or JSON fields at its beginning.
func frontMatter(text string) (meta metadata, rest string) {
	first, rest, _ := strings.Cut(strings.TrimLeft(text, " \t\n"), "\n")
	first = strings.TrimSpace(first)
	end := map[string]string{"---": "---", "+++": "+++", "{": "}"}[first]
	if end == "" || !fieldStart.MatchString(rest) {
		return metadata{}, text
	}
	indent := -1
	for rest != "" {
		var line string
		line, rest, _ = strings.Cut(rest, "\n")
		if line = strings.TrimRight(line, " \t"); line == end || line == "..." {
			return meta, rest
		}
		if field := fieldLine.FindStringSubmatch(line); field != nil {
			if indent < 0 {
				indent = len(field[1])
			}
			if len(field[1]) <= indent {
				meta.set(field[2], field[3])
			}
		}
	}
	return metadata{draft: meta.draft}, text
}

// set records a field, by the conventions of the common site generators and note-taking programs.
func (m *metadata) set(key, value string) {
	value = strings.TrimSuffix(strings.TrimSpace(value), ",")
	word, _, _ := strings.Cut(strings.ToLower(value), "#")
	word = strings.Trim(word, "\"' \t")
	switch strings.ToLower(key) {
	case "title":
		m.title = label(strings.Trim(value, `"'>|`))
	case "draft", "private":
		m.draft = m.draft || word == "true" || word == "yes" || word == "on" || word == "1"
	case "publish", "published":
		m.draft = m.draft || word == "false" || word == "no" || word == "off" || word == "0"
	case "status", "visibility":
		m.draft = m.draft || word == "draft" || word == "private"
	}
}
