package documents

import (
	"cmp"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"golang.org/x/text/unicode/norm"

	"github.com/cerberus-host/cerberus/library/extract"
)

// wordPattern matches a number, a word, a mathematical sign, or one Chinese or Japanese character.
var wordPattern = regexp.MustCompile(`\d+|[^\PL\p{Han}\p{Hiragana}\p{Katakana}]+|\pL|[±×∀-⋿]`)

func splitWords(text string) []string {
	text = strings.ReplaceAll(norm.NFKC.String(text), "\u00ad", "")
	return wordPattern.FindAllString(strings.ToLower(text), -1)
}

// missingWords returns the occurrences of words that no title, place or passage accounts for.
func missingWords(words []string, found *extract.Found) []string {
	counts, labels := map[string]int{}, map[string]bool{}
	for _, p := range found.Passages {
		texts := []string{p.Text}
		place, _, _ := strings.Cut(", "+p.Place, ", page ")
		for _, label := range append(strings.Split(place, " > "), p.Title) {
			if !labels[label] {
				labels[label], texts = true, append(texts, label)
			}
		}
		for _, word := range splitWords(strings.Join(texts, " ")) {
			counts[word]++
		}
	}
	var missing []string
	for _, word := range words {
		if counts[word]--; counts[word] < 0 {
			missing = append(missing, word)
		}
	}
	return missing
}

// TestWordsMatchLibreOfficeAndPdftotext compares each document with the text that
// testdata/peers/record.sh recorded for it. If CERBERUS_DOCUMENTS names another directory, the test
// only logs the differences there.
func TestWordsMatchLibreOfficeAndPdftotext(t *testing.T) {
	e, dir := interpreter(t), os.Getenv("CERBERUS_DOCUMENTS")
	report := t.Errorf
	if dir != "" {
		e.interpret, e.memoryBytes, report = false, memoryBytesMax, t.Logf
	}
	records, err := filepath.Glob(filepath.Join(cmp.Or(dir, "testdata/peers"), "*.txt"))
	if err != nil || len(records) == 0 {
		t.Fatalf("no recorded text: %v", err)
	}
	total, lost := 0, 0
	for _, record := range records {
		text, err := os.ReadFile(record)
		if err != nil {
			t.Fatal(err)
		}
		name := strings.TrimSuffix(record, ".txt")
		found, err := extract.ReadWith(t.Context(), []string{name}, extract.Options{PDF: e.read})
		if err != nil {
			t.Fatal(err)
		}
		words := splitWords(string(text))
		missing := missingWords(words, found)
		if total, lost = total+len(words), lost+len(missing); len(missing) > 0 {
			report("%s lacks %d of %d words: %q", name, len(missing), len(words), missing)
		}
		if dir == "" {
			checkPhrases(t, name, placesAndTexts(found))
		}
	}
	t.Logf("%d files lack %d of %d words", len(records), lost, total)
}

// checkPhrases checks the order of words, and the parts that the other programs leave out.
func checkPhrases(t *testing.T, name, text string) {
	t.Helper()
	const columns = "Parcels must reach the office an hour earlier"
	report := []string{"Osk | 150 | Closed", "2. Sign the log", "50 μg", "≥ 3", "Measured at noon."}
	for _, phrase := range map[string][]string{
		"report.docx": report, "report.pdf": report,
		"form.docx": {columns, "Name: [form field not read]"}, // an ActiveX control
		"form.pdf":  {columns, "Name: Ada Quill", "☒ Insured ☐ Fragile"},
	}[filepath.Base(name)] {
		if !strings.Contains(text, phrase) {
			t.Errorf("%s lacks %q: %s", name, phrase, text)
		}
	}
}
