package inputs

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
func (c *Client) readVocabularies(path string) error {
	lists, err := loadVocabularies(path)
	if err != nil {
		return err
	}

	for _, name := range slices.Sorted(maps.Keys(lists)) {
		at := c.ColumnNamed(name)
		if at < 0 {
			return spec.Problem{
				What: fmt.Sprintf("%.80q in --categories is no column of the model", name),
				Try:  "spell it as the rows do",
			}
		}
		if err := c.Columns[at].setVocabulary(lists[name]); err != nil {
			return err
		}
	}
	return nil
}

// setVocabulary records the author's list of a column's names.
func (c *Column) setVocabulary(values []any) error {
	c.vocabulary = make(map[string]bool)
	total := 0
	for _, value := range values {
		switch value.(type) {
		case string, json.Number:
		default:
			return spec.Problem{
				What: fmt.Sprintf("a category of %q is neither a text nor a number", c.Name),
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
			What: fmt.Sprintf("the %d categories of %q do not fit into a module", len(values), c.Name),
			Try:  "give --categories a shorter list, or merge rare categories before training",
		}
	}
	return nil
}

// padCategories adds the names of the vocabulary that the model takes for unknown ones.
func (c *Column) padCategories() {
	if !c.invented || c.vocabulary == nil {
		return
	}
	names := maps.Clone(c.vocabulary)
	for _, name := range c.trained() {
		names[name] = true
	}

	c.padded = len(names) > len(c.trained())
	c.Values = append(c.Values[:1], slices.Sorted(maps.Keys(names))...)
}

// padCodes is [Column.padCategories] for the columns whose categories are numbers. It also respells
// their vocabularies as [Column.published] spells codes.
func (c *Client) padCodes() error {
	for i := range c.Columns {
		col := &c.Columns[i]
		if len(col.Codes) == 0 || col.vocabulary == nil {
			continue
		}

		known := len(col.Codes)
		names := slices.Sorted(maps.Keys(col.vocabulary))
		clear(col.vocabulary)
		for _, name := range names {
			code, err := ParseNumber(name)
			if err != nil {
				return spec.Problem{
					What: fmt.Sprintf("the model reads %q as numbers, but its categories include %.40q",
						col.Name, name),
					Try: "give --categories the codes of that column",
				}
			}

			col.Codes = append(col.Codes, code)
			col.vocabulary[show.Number(code)] = true
		}

		slices.Sort(col.Codes)
		col.Codes = slices.Compact(col.Codes)
		col.padded = len(col.Codes) > known
	}
	return nil
}
