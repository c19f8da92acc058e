package toolchain_test

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/cmd/internal/author/toolchain"
)

// buildCard builds a scorecard that accepts from 600 points. Applicants aged 30 to 89 get exactly
// that, and older ones the given points.
func buildCard(t *testing.T, language toolchain.Language, oldest string) *toolchain.Built {
	t.Helper()
	needCompiler(t, language)
	dir := filepath.Join(t.TempDir(), "card")
	must(0, toolchain.CreateSealed(dir, language))
	must(0, os.Remove(filepath.Join(dir, "about.json")))

	replace := func(name, pattern, text string) {
		path := filepath.Join(dir, name)
		old := string(must(os.ReadFile(path)))
		write(t, path, regexp.MustCompile(pattern).ReplaceAllLiteralString(old, text))
	}
	replace("rules.json", `(?s)"product".*`,
		`"sum": [{"column": "age", "from": {"30": 600, "90": `+oldest+`}, "else": 599}]}`)
	replace("manifest.json", "regress", "classify")
	replace("manifest.json", `"numbers": \[.*\]`, `"labels": ["decline", "accept"]`)

	switch main := language.MainFile(); language {
	case toolchain.Go:
		replace(main, `.*/brainutil"`, "")
		replace(main, `ans.Number.*`,
			`if rulesResult(res) >= 600 { ans.Label("accept") } else { ans.Label("decline") }`)
	case toolchain.Rust:
		replace(main, `Ok\(answer.number.*`,
			`Ok(answer.label(if rules_gen::result(outputs)? >= 600.0 { "accept" } else { "decline" })?)`)
	default:
		replace(main, `brain_number\("premium".*;`,
			`brain_label(rules_result() >= 600 ? "accept" : "decline");`)
	}
	return build(t, dir)
}

const cardRows = `age,fuel,power,weight,sum_insured,label
29,petrol,80,1300,1,decline
30,petrol,80,1300,1,accept
90,petrol,80,1300,1,accept
`

func TestIntegerRulesSettleTheCutOff(t *testing.T) {
	for _, language := range toolchain.Languages() {
		t.Run(string(language), func(t *testing.T) {
			r := checkRows(t, buildCard(t, language, "733"), cardRows)
			if r.Table.Failed > 0 || r.Table.Open > 0 {
				t.Error(r.Text())
			}
		})
	}
}

func TestCheckFlagsOpenLabels(t *testing.T) {
	r := checkRows(t, buildCard(t, toolchain.Go, "733.5"), cardRows)
	if !slices.Equal(r.Table.OpenLines, []int{3}) ||
		!strings.Contains(r.Text(), "could change the label in 1 of the rows") {
		t.Error(r.Text())
	}
}
