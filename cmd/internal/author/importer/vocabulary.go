package importer

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/show"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

const vocabularyFormat = `write a JSON object of lists, as in {"job": ["fixed", "freelance"]}`

// loadVocabularies returns the lists in the file [spec.Options.Categories], if there is one.
func loadVocabularies(path string) (map[string][]any, error) {
	lists := make(map[string][]any)
	if path == "" {
		return lists, nil
	}
	raw, err := spec.ReadFile(path, spec.TableBytesMax)
	if err != nil {
		return nil, err
	}

	decoder := json.NewDecoder(bytes.NewReader(raw))
	decoder.UseNumber()
	if err := decoder.Decode(&lists); err != nil {
		return nil, spec.Problem{
			What: fmt.Sprintf("--categories cannot be read: %v", err),
			Try:  vocabularyFormat,
		}
	}
	return lists, nil
}

// readVocabularies gives columns the lists of names in the file [spec.Options.Categories].
func (c *client) readVocabularies(path string) error {
	lists, err := loadVocabularies(path)
	if err != nil {
		return err
	}

	for _, name := range slices.Sorted(maps.Keys(lists)) {
		at := c.columnNamed(name)
		if at < 0 {
			return spec.Problem{
				What: fmt.Sprintf("%.80q in --categories is no column of the model", name),
				Try:  "spell it as the rows do",
			}
		}
		if err := c.columns[at].setVocabulary(lists[name]); err != nil {
			return err
		}
	}
	return nil
}

// setVocabulary records the author's list of a column's names.
func (c *column) setVocabulary(values []any) error {
	c.vocabulary = make(map[string]bool)
	total := 0
	for _, value := range values {
		switch value.(type) {
		case string, json.Number:
		default:
			return spec.Problem{
				What: fmt.Sprintf("a category of %q is neither a text nor a number", c.name),
				Try:  vocabularyFormat,
			}
		}

		name := fmt.Sprint(value)
		if name != "" {
			c.vocabulary[name] = true
		}
		total += len(name) + 1
	}

	if total > recipe.BytesMax {
		return spec.Problem{
			What: fmt.Sprintf("the %d categories of %q do not fit into a module", len(values), c.name),
			Try:  "give --categories a shorter list, or merge rare categories before training",
		}
	}
	return nil
}

// padCategories adds the names of the vocabulary that the model takes for unknown ones.
func (c *column) padCategories() {
	if !c.invented || c.vocabulary == nil {
		return
	}
	names := maps.Clone(c.vocabulary)
	for _, name := range c.trained() {
		names[name] = true
	}

	c.padded = len(names) > len(c.trained())
	c.values = append(c.values[:1], slices.Sorted(maps.Keys(names))...)
}

// padCodes is [column.padCategories] for the columns whose categories are numbers. It also respells
// their vocabularies as [column.published] spells codes.
func (c *client) padCodes() error {
	for i := range c.columns {
		col := &c.columns[i]
		if len(col.codes) == 0 || col.vocabulary == nil {
			continue
		}

		known := len(col.codes)
		names := slices.Sorted(maps.Keys(col.vocabulary))
		clear(col.vocabulary)
		for _, name := range names {
			code, err := parseNumber(name)
			if err != nil {
				return spec.Problem{
					What: fmt.Sprintf("the model reads %q as numbers, but its categories include %.40q",
						col.name, name),
					Try: "give --categories the codes of that column",
				}
			}
			col.codes = append(col.codes, code)
			col.vocabulary[show.Number(code)] = true
		}

		slices.Sort(col.codes)
		col.codes = slices.Compact(col.codes)
		col.padded = len(col.codes) > known
	}
	return nil
}
