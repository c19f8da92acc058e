package webui

import (
	"cmp"
	"embed"
	"encoding/json"
	"fmt"
	"html/template"
	"io/fs"
	"net/http"
	"path"
	"strings"

	"github.com/cerberus-host/cerberus/cmd/internal/billing"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
)

//go:embed files
var files embed.FS

// languages are those that the page speaks; the first is the default.
var languages = []string{"en", "ja"} //nolint:gochecknoglobals // nothing changes it

// language returns the language that the user chose, or else the browser's.
func language(r *http.Request) string {
	asked := cmp.Or(r.Header.Get("Cerberus-Language"), r.Header.Get("Accept-Language"))
	for _, l := range languages {
		if strings.HasPrefix(asked, l) {
			return l
		}
	}
	return languages[0]
}

// words are the texts of the page, by key and language. A key is the name of its file, a dot and
// its name there.
type words map[string]map[string]string

func readWords() (words, error) {
	all := make(words)
	for key, text := range gateway.ProofWords() {
		all["question."+key] = text
	}
	names, err := fs.Glob(files, "files/words/*.json")
	if err != nil {
		return nil, fmt.Errorf("list the page's translations: %w", err)
	}
	for _, name := range names {
		raw, err := files.ReadFile(name)
		if err != nil {
			return nil, fmt.Errorf("read the page's translations: %w", err)
		}
		var part words
		if err := json.Unmarshal(raw, &part); err != nil {
			return nil, fmt.Errorf("read %s: %w", name, err)
		}
		for key, text := range part {
			all[strings.TrimSuffix(path.Base(name), ".json")+"."+key] = text
		}
	}
	return all, nil
}

// text returns a text in a language, with values in the places of its verbs.
func (w words) text(lang, key string, values ...any) string {
	text, ok := w[key][lang]
	switch {
	case !ok:
		return "⟦" + key + "⟧" // a test looks for these
	case len(values) > 0:
		return fmt.Sprintf(text, values...)
	default:
		return text
	}
}

// templates are the page's templates, one set for each language. In them {{t "ask.title"}} is a
// text, and {{t "ask.agree" .Price}} one with values.
func templates(w words) (map[string]*template.Template, error) {
	all := make(map[string]*template.Template)
	for _, lang := range languages {
		html, err := template.New("").Funcs(template.FuncMap{
			"t":       func(key string, values ...any) string { return w.text(lang, key, values...) },
			"size":    size,
			"bound":   display.Bound,
			"percent": percent,
			"tenths":  func(share float64) string { return fmt.Sprintf("%.1f", 100*share) },
			"lang":    func() string { return lang },
			"when":    func(ms int64) string { return when(lang, ms) },
			"day":     func(ms int64) string { return day(lang, ms) },
			"month":   func(ms int64) string { return month(lang, ms) },
			"seconds": func(s uint64) int64 { return int64(min(s, untilMax)) * 1000 },
			"units":   func(amount any) string { return grouped(fmt.Sprint(amount)) },
			"address": billing.AddressText,
			"short":   shortAddress,
			"add":     func(a, b int) int { return a + b },
		}).ParseFS(files, "files/*.html")
		if err != nil {
			return nil, fmt.Errorf("parse the page: %w", err)
		}
		all[lang] = html
	}
	return all, nil
}
