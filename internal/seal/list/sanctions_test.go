package list

import (
	"encoding/csv"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// sanctioned is a name of the US Treasury's list.
type sanctioned struct {
	id         int
	name, kind string
}

func readSanctions(t *testing.T, dir string) (all []sanctioned) {
	t.Helper()
	kinds := make(map[int]string)
	for i, file := range []string{"sdn.csv", "alt.csv"} {
		r := csv.NewReader(strings.NewReader(string(must(os.ReadFile(filepath.Join(dir, file))))))
		r.FieldsPerRecord, r.LazyQuotes = -1, true
		for _, record := range must(r.ReadAll()) {
			if id, err := strconv.Atoi(record[0]); err == nil {
				if i == 0 {
					kinds[id] = strings.TrimSpace(record[2])
				}
				all = append(all, sanctioned{id, record[1+2*i], kinds[id]})
			}
		}
	}
	return all
}

// A variation returns another way to write a name, or "" if it does not apply. Variations do not
// use the rule's code, so that it does not choose its own test cases.
type variation struct {
	name string
	// limit is the highest acceptable percentage of misses.
	limit float64
	apply func(sanctioned) string
}

func (s sanctioned) natural() string {
	if last, first, found := strings.Cut(s.name, ", "); found && s.kind == "individual" {
		return first + " " + last
	}
	return s.name
}

func mistype(r *rand.Rand, name string) string {
	at := regexp.MustCompile(`[a-zA-Z]`).FindAllStringIndex(name[:len(name)-1], -1)
	if len(at) == 0 {
		return ""
	}
	i, letter := at[r.IntN(len(at))][0], string(rune('a'+r.IntN(26)))
	return name[:i] + []string{
		name[i+1:], letter + name[i:], letter + name[i+1:], name[i+1:i+2] + name[i:i+1] + name[i+2:],
	}[r.IntN(4)]
}

func variations(r *rand.Rand) []variation {
	pick := func(texts ...string) string { return texts[r.IntN(len(texts))] }
	person := func(words int, f func(given, surnames []string) string) func(sanctioned) string {
		return func(s sanctioned) string {
			last, first, found := strings.Cut(s.name, ", ")
			if s.kind != "individual" || !found || len(strings.Fields(s.name)) < words {
				return ""
			}
			return f(strings.Fields(first), strings.Fields(last))
		}
	}
	legal := regexp.MustCompile(`^((OPEN |CLOSED |PUBLIC )?JOINT.STOCK COMPANY|[OPC]?JSC|OOO|[OZP]?AO) |` +
		`(,? (CO\.?|COMPANY|LTDA?\.?|LIMITED|LLC|INC\.?|CORP\.?|CORPORATION|GMBH|AG|FZE|[OPC]?JSC|OOO|` +
		`SAL?|SARL|(DE )?([A-Z]\.){2,4}))+$`)
	firm := func(forms ...string) func(sanctioned) string {
		return func(s sanctioned) string {
			if bare := legal.ReplaceAllString(s.name, ""); s.kind == "-0-" && bare != s.name {
				return bare + pick(forms...)
			}
			return ""
		}
	}
	return []variation{
		{"unchanged", 0, sanctioned.natural},
		{"title", 2, person(2, func(given, surnames []string) string {
			return pick("Mr ", "Mrs. ", "Dr. ", "Prof. Dr. ", "General ", "Sheikh ", "Senator ") +
				strings.Join(slices.Concat(given, surnames), " ")
		})},
		{"no legal form", 5, firm("")},
		{"another legal form", 5, firm(" Ltd", " Co., Ltd.", " Limited Liability Company", ", Inc.",
			" S.A.", " GmbH & Co. KG", " Public Joint Stock Company", " Sociedad Anónima")},
		{"one typing error", 10, func(s sanctioned) string { return mistype(r, s.natural()) }},
		{"two typing errors", 100, func(s sanctioned) string {
			return mistype(r, mistype(r, s.natural())+" ")
		}},
		{"half of the names", 25, person(4, func(given, surnames []string) string {
			return given[0] + " " + surnames[0]
		})},
		{"half of the names, mistyped", 100, person(4, func(given, surnames []string) string {
			return mistype(r, given[0]+" "+surnames[0])
		})},
		{"initial", 100, person(2, func(given, surnames []string) string {
			return given[0][:1] + ". " + strings.Join(surnames, " ")
		})},
		{"two words joined", 5, func(s sanctioned) string {
			words := strings.Fields(strings.ReplaceAll(s.natural(), "-", " "))
			if len(words) < 2 {
				return ""
			}
			i := 1 + r.IntN(len(words)-1)
			return strings.Join(words[:i], " ") + strings.Join(words[i:], " ")
		}},
	}
}

// TestSanctionsList measures the rules for names; docs/benchmarks has the method. The rule party
// was tuned on the even numbers and lines, so the test asks about the odd ones.
func TestSanctionsList(t *testing.T) {
	dir := os.Getenv("CERBERUS_SANCTIONS")
	if dir == "" {
		t.Skip("CERBERUS_SANCTIONS does not name a directory with sdn.csv and alt.csv")
	}
	all := readSanctions(t, dir)
	var rows []string
	for _, s := range all {
		rows = append(rows, s.name+"="+strconv.Itoa(s.id))
	}
	for _, rule := range []Rule{Party, Alike} {
		l := build(t, options(rule, "id"), rows...)
		t.Logf("%s: %d keys, %d bytes", rule, l.report.Keys, l.Header.TableBytes())
		measureRule(t, rule, dir, all, func(name string) []Match {
			if a, err := l.Lookup(l.key, name); err == nil {
				return a.Matches
			}
			return nil
		})
	}
}

func measureRule(t *testing.T, rule Rule, dir string, all []sanctioned, find func(string) []Match,
) {
	t.Helper()
	const questions = 1000
	r := rand.New(rand.NewPCG(1, 2))
	for _, v := range variations(r) {
		asked, missed := 0, 0
		for _, i := range r.Perm(len(all)) {
			if all[i].id%2 == 0 || asked == questions {
				continue
			}
			if name := v.apply(all[i]); name != "" {
				asked++
				if !slices.ContainsFunc(find(name), func(m Match) bool {
					return m.Values[0] == strconv.Itoa(all[i].id)
				}) {
					missed++
				}
			}
		}
		t.Logf("%s: %s: %d of %d missed", rule, v.name, missed, asked)
		if rule == Party && 100*float64(missed) > v.limit*float64(asked) {
			t.Errorf("%s: more than %v %% missed", v.name, v.limit)
		}
	}
	for _, path := range must(filepath.Glob(filepath.Join(dir, "common-*.txt"))) {
		names, alarms := strings.Split(strings.TrimSpace(string(must(os.ReadFile(path)))), "\n"), 0
		for i := 1; i < len(names); i += 2 {
			alarms += min(len(find(names[i])), 1)
		}
		t.Logf("%s: %s: %d alarms for %d names", rule, filepath.Base(path), alarms, len(names)/2)
	}
}
