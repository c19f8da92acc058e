package pmml

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"
)

// messages returns the error or the warnings of a file.
func messages(text string) string {
	m, err := load(text)
	if err != nil {
		return err.Error()
	}
	return strings.Join(m.Warnings, "\n")
}

const mapped = `<MapValues outputColumn="v" defaultValue="1"><FieldColumnPair field="c" column="k"/>
<InlineTable><row><k>a</k><v>2</v></row></InlineTable></MapValues>`

func TestEveryPartIsUsedOrNamed(t *testing.T) {
	t.Parallel()
	files := []string{card(t), general(`functionName="regression" linkFunction="log"`), derived(mapped)}

	// Descriptions, and the definitions of fields that have no effect, are documented as ignored.
	ignored := regexp.MustCompile(
		`<\?xml.*|<Header.*?/>|<DataField name="([xy]|score)".*?/>|<DataField name="t".*</DataField>`)
	tagEnd := regexp.MustCompile(`/?>`)

	for seed := range uint64(600) {
		r := rand.New(rand.NewPCG(seed, 0))
		file := files[r.IntN(len(files))]
		if got := messages(file); seed < 10 && got != "" {
			t.Fatal(got)
		}

		ends := tagEnd.FindAllStringIndex(file, -1)
		end := ends[r.IntN(len(ends))]
		start := strings.LastIndex(file[:end[0]], "<")
		isIgnored := false
		for _, span := range ignored.FindAllStringIndex(file, -1) {
			isIgnored = isIgnored || span[0] <= start && start < span[1]
		}
		if isIgnored {
			continue
		}

		at, element := end[1], []string{
			"<extra/>", "<extra>1</extra>", " extra ", `<Scorecard modelName="extra"/>`,
			`<DataField name="extra"><extra/></DataField>`, "<PMML/>",
		}[r.IntN(6)]
		if file[start+1] != '/' && r.IntN(3) == 0 {
			at, element = end[0], []string{` extra="1"`, ` other:extra="1"`}[r.IntN(2)]
		}
		text := file[:at] + element + file[at:]

		// A text in a cell or in an array changes a value, and an unused field is documented.
		changesValue := element == " extra " && regexp.MustCompile(`^<(Array|k|v|age|income|home)\b`).
			MatchString(file[start:])
		inDictionary := strings.HasPrefix(element, "<DataField") && at < strings.Index(file, "</DataDict")+1
		name := regexp.MustCompile(`\w+`).FindString(strings.TrimPrefix(element, " other:"))
		if got := messages(text); !changesValue && !inDictionary && !strings.Contains(got, name) &&
			!strings.Contains(got, "one expression") {
			t.Fatalf("seed %d: %q after %q gives %q", seed, element, file[start:end[1]], got)
		}
	}
}

func TestIdleParts(t *testing.T) {
	t.Parallel()
	changed := func(from, to string) string { return strings.Replace(card(t), from, to, 1) }
	const last = `<Attribute partialScore="55"><True/></Attribute>`
	const bin = `<DiscretizeBin binValue="1"><Interval closure="openOpen"/></DiscretizeBin>`

	for text, want := range map[string]string{
		changed(last, last+"\n"+last):                                       "line 35: this Attribute never applies",
		changed(`type="string">`, `type="string" n="3">`):                   "n=3, but is read as 2 values",
		changed(`name="home" reasonCode`, `name="a" name="b" reasonCode`):   `name twice, and "b" is ignored`,
		changed(`<age>25</age>`, `<age>9</age><age>25</age>`):               "age twice",
		changed(`</InlineTable>`, `<row><age>30</age></row></InlineTable>`): "has no result",
		card(t) + card(t): "PMML follows the root element",
		derived(`<Discretize field="x">` + bin + bin + `</Discretize>`):                    "DiscretizeBin never applies",
		derived(strings.Replace(mapped, "</row>", "</row><row><k>a</k><v>3</v></row>", 1)): "row never",
	} {
		if got := messages(text); !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

// withX returns [derived] with another definition of x.
func withX(definition, expression string) string {
	return strings.Replace(derived(expression), `<DataField name="x" dataType="double"/>`,
		`<DataField name="x" `+definition+`</DataField>`, 1)
}

func TestQuotientOfIntegers(t *testing.T) {
	t.Parallel()
	const double = `<Constant dataType="double">12</Constant>`
	for expression, warns := range map[string]bool{
		call("/", "x", `<Constant dataType="integer">12</Constant>`): true,
		call("/", call("+", "x", "1"), "12"):                         true,
		call("*", "y", call("/", "1", "12")):                         true,
		call("/", "x", double):                                       false,
		call("/", "x", "12.0"):                                       false,
		call("/", "y", "12"):                                         false,
	} {
		got := messages(withX(`dataType="integer">`, expression))
		if strings.Contains(got, "quotient of two integers") != warns || !warns && got != "" {
			t.Errorf("%s: got %q", expression, got)
		}
	}
	check(t, withX(`dataType="integer">`, call("/", "x", double)), map[string]float64{"18": 1.5})
}

func TestOrdinalFields(t *testing.T) {
	t.Parallel()
	ordinal := func(dataType, values string) string {
		text := fmt.Sprintf(`optype="ordinal" dataType=%q>`, dataType)
		for v := range strings.FieldsSeq(values) {
			text += fmt.Sprintf("<Value value=%q/>", v)
		}
		return text
	}
	falling := ordinal("integer", "3 2 1")

	check(t, strings.Replace(fileWith("Scorecard", `initialScore="100" useReasonCodes="false"`,
		`<Characteristics><Characteristic>
<Attribute partialScore="5"><SimplePredicate field="x" operator="lessThan" value="2"/></Attribute>
<Attribute partialScore="7"><SimplePredicate field="x" operator="equal" value="2"/></Attribute>
<Attribute partialScore="20"><True/></Attribute></Characteristic></Characteristics>`),
		`"x" dataType="double"/>`, `"x" `+falling+`</DataField>`, 1),
		map[string]float64{"1": 120, "2": 107, "3": 105})

	check(t, withX(falling, call("greaterOrEqual", "x", "2")),
		map[string]float64{"1": 1, "2": 1, "3": 0})
	check(t, withX(falling, call("lessThan", call("*", "x", "1"), "2")), map[string]float64{"1": 1})
	check(t, withX(ordinal("integer", "1 2 3"), call("lessThan", "x", "2.5")),
		map[string]float64{"2": 1})
	levels := ordinal("string", "low mid high")
	check(t, withX(levels, call("lessThan", "x", "<Constant>high</Constant>")),
		map[string]float64{"mid": 1, "high": 0})

	listed := strings.Replace(derived(`<FieldRef field="x"/><Value value="2"/><Value value="1"/>`),
		`name="d" dataType`, `name="d" optype="ordinal" dataType`, 1)
	if got := messages(listed); !strings.Contains(got, "the order of this DerivedField") {
		t.Errorf("got %q for the order of a derived field", got)
	}

	for _, expression := range []string{
		call("lessThan", "x", "2.5"), call("lessThan", "2", "x"), call("max", "x", "2"),
	} {
		if got := messages(withX(falling, expression)); !strings.Contains(got, `ordinal field "x"`) {
			t.Errorf("%s: got %q", expression, got)
		}
	}
}
