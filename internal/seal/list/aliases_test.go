package list

import (
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"unicode"

	"golang.org/x/text/encoding/charmap"

	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// TestAliasesOfSanctionedPersons lists only the main names of the US Treasury's persons, and looks
// up their aliases.
func TestAliasesOfSanctionedPersons(t *testing.T) {
	slowtest.Only(t)
	dir := os.Getenv("CERBERUS_SANCTIONS")
	if dir == "" {
		t.Skip("CERBERUS_SANCTIONS does not name a directory with sdn.csv and alt.csv")
	}

	names := make(map[string]string)
	var rows []string
	var aliases []sanctioned
	for _, s := range readSanctions(t, dir) {
		if s.kind != "individual" {
			continue
		}

		id := strconv.Itoa(s.id)
		s.name = must(charmap.ISO8859_1.NewDecoder().String(s.name))
		if _, listed := names[id]; !listed {
			names[id] = s.name
			rows = append(rows, s.name+"="+id)
		} else if len(plainWords(s.name)) > 0 {
			aliases = append(aliases, s)
		}
	}

	for _, rule := range []Rule{Alike, Name} {
		t.Run(string(rule), func(t *testing.T) {
			l := build(t, options(rule, "id"), rows...)
			measureAliases(t, rule, names, aliases, func(name string) (ids []string) {
				for _, m := range must(l.Lookup(l.key, name)).Matches {
					ids = append(ids, m.Values[0])
				}
				return ids
			})
		})
	}
}

func measureAliases(
	t *testing.T, rule Rule, names map[string]string, aliases []sanctioned, find func(string) []string,
) {
	t.Helper()
	confused := 0
	for id, name := range names {
		if slices.ContainsFunc(find(name), func(other string) bool { return other != id }) {
			confused++
		}
	}
	t.Logf("%d of %d names also find another person", confused, len(names))

	var found, similar, similarFound int
	for _, alias := range aliases {
		id := strconv.Itoa(alias.id)
		isFound := slices.Contains(find(alias.name), id)
		isSimilar := speltSimilarly(alias.name, names[id])

		if isFound {
			found++
		}
		if isSimilar {
			similar++
		}
		if isFound && isSimilar {
			similarFound++
		}
	}
	t.Logf("found %d of %d aliases, and %d of the %d that are spelt similarly",
		found, len(aliases), similarFound, similar)

	if rule == Alike && 100*similarFound < 80*similar {
		t.Error("want at least 80 % of the similar ones")
	}
}

// plainWords splits "LAST, First" into its words, first name first. It does not use the rules'
// code, so that they do not choose their own test cases.
func plainWords(name string) []string {
	last, first, _ := strings.Cut(strings.ToLower(name), ",")
	name = strings.NewReplacer("'", "", "`", "", ".", "").Replace(first + " " + last)
	return strings.FieldsFunc(name, func(r rune) bool {
		return !unicode.IsLetter(r) && !unicode.IsDigit(r)
	})
}

// speltSimilarly reports whether two names differ, but have a Ratcliff-Obershelp ratio of at least
// 0.8, in their order or sorted.
func speltSimilarly(a, b string) bool {
	near := func(x, y []string) bool {
		s, t := strings.Join(x, " "), strings.Join(y, " ")
		return float64(2*matchingBytes(s, t))/float64(len(s)+len(t)) >= 0.8
	}

	x, y := plainWords(a), plainWords(b)
	inOrder := near(x, y)

	slices.Sort(x)
	slices.Sort(y)
	return !slices.Equal(x, y) && (inOrder || near(x, y))
}

// matchingBytes returns the length of the first longest common substring, plus the matching bytes
// to its left and to its right.
func matchingBytes(a, b string) int {
	var atA, atB, longest int
	for i := range len(a) {
		for j := range len(b) {
			n := 0
			for i+n < len(a) && j+n < len(b) && a[i+n] == b[j+n] {
				n++
			}
			if n > longest {
				atA, atB, longest = i, j, n
			}
		}
	}
	if longest == 0 {
		return 0
	}

	left := matchingBytes(a[:atA], b[:atB])
	right := matchingBytes(a[atA+longest:], b[atB+longest:])
	return left + longest + right
}
