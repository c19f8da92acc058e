package extract_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/library/extract"
)

// checkTexts reads each source as a file of that name, and compares its text.
func checkTexts(t *testing.T, name string, cases map[string]string) {
	t.Helper()
	for source, want := range cases {
		found := read(t, folder(t, map[string]string{name: source}))
		if got := texts(found); got != want {
			t.Errorf("%q\n got %q %v\nwant %q", source, got, found.Unread, want)
		}
	}
}

func TestHTMLKeepsItsMeaning(t *testing.T) {
	checkTexts(t, "a.html", map[string]string{
		"H<sub>2</sub>O, 10<sup>3</sup> ml, 2<sup>n+1</sup>, 10<sup>-6</sup>": "H2O, 10^3 ml, 2^(n+1), 10^-6",
		"1<sup>st</sup>, A<sup>®</sup>, 101<sub>2</sub>":                      "1st, A®, 101_2",
		"5<sup><a href=#f>2</a></sup>":                                        "5[2]",
		"It is <del>500</del> <ins>800</ins> <s>or</s> euros.":                "It is 800 euros.",
		`<b style="text-decoration: line-through">5</b>8`:                     "8",
		"<style>.a{text-decoration:line-through}.b{vertical-align:super}</style>" +
			"<span class='c a'>5</span>8<span class=b>2</span>": "8^2",
		"<math><mfrac><mn>1</mn><mn>2</mn></mfrac><msup><mi>x</mi><mn>2</mn></msup></math>": "1/2x^2",
		"<ruby>漢<rt>かん</rt></ruby>字":                                                        "漢字",
		"<ol start=3><li>a<li><input type=checkbox checked>b</ol>":                          "3. a\n4. [x] b",
		`<script src="a"/><p>a<a id="x"/>b</p>`:                                             "ab",
		"<div role=tabpanel hidden>a</div><div hidden>b</div>":                              "a",
		"<table><tr><th>a<th>b<th>c<tr><td rowspan=2>1<td><td>3<tr><td colspan=2>" +
			"<img alt=yes></table>": "a | b | c\n1 |  | 3\n1 | yes | yes",
		"<details><summary>Who?</summary>All.</details>": "Who?\nAll.",
		"5<a href=#f><sup>2</sup></a>":                   "5[2]",
		"<table><tr><td><p>a</p><p>b</p></table>":        "a\n\nb",
	})
}

func TestStyleElementsHideText(t *testing.T) {
	cases := map[string]string{}
	for css, want := range map[string]string{
		".x{display:none}": "b", "#i{DISPLAY : none}": "b", "P{display:none}": "b",
		"h1 a, p.x {color:red; display:\nnone !important} #i{display:block}": "b",
		"p#i{visibility:hidden}":                                                 "b",
		`@import "a;{"; /* } */ a{content:"}"} .x{display:none}`:                 "b",
		"<!-- @media print{a{color:red}} .x{display:none} -->":                   "b",
		"<![CDATA[ .x{display:none} ]]>":                                         "b",
		"a{background:url(a/*.png)} .x{display:none}":                            "b",
		".x{@media print{color:red} display:none}":                               "b",
		"#i{display:none} .x{display:block}":                                     "b",
		".x{display:none} .y{display:block}":                                     "a\n\nb",
		"@media print{a{color:red} .x{display:none}}":                            "a\n\nb",
		"/* .x{display:none} */ div.x, nav .x, .X, .x:hover, body{display:none}": "a\n\nb",
	} {
		const body = "<body><p id=i class='x y'>a</p>b"
		cases["<style>"+css+"</style>"+body] = want
		cases[body+"<style>"+css+"</style>"] = want
	}
	const hide = "<style>.x{display:none}</style>"
	cases["<style media=print>p{display:none}</style><p>a"] = "a"
	cases[hide+"<p class=x style='display:block'>a"] = "a"
	cases[hide+"<table><tr><th>a<th>b<tr class=x><td>1<td>2<tr><td>3<td>4</table>"] = "a | b\n3 | 4"
	checkTexts(t, "a.html", cases)
}

func TestFractions(t *testing.T) {
	checkTexts(t, "a.html", map[string]string{
		"1<sup>1</sup>/<sub>2</sub> hours":    "1 1/2 hours",
		"(<sup>a+b</sup>&frasl;<sub>2</sub>)": "((a+b)/2)",
		"5 m<sup>2</sup>/s":                   "5 m^2/s",
	})
}

func TestAPlaceNamesAllSectionsOfItsPassage(t *testing.T) {
	long, name := strings.Repeat("Some words. ", 20), strings.Repeat("x", 120)
	for source, want := range map[string]string{
		"## A\na\n## B\nb\n### C\nc":                   "A; B",
		"## P\n### A\na\n### B\nb":                     "P > A; B",
		"## P\np\n### A\na\n### B\nb":                  "P",
		"## A\na\n## B\n" + long + "\n## C\nc":         "A|B|C",
		"## P\np\n### A\n" + long + "\n### B\n" + long: "P|P > B",
		"## A" + name + "\na\n## B" + name + "\nb":     "A" + name + "|B" + name,
	} {
		var places []string
		for _, p := range read(t, folder(t, map[string]string{"t.md": source})).Passages {
			places = append(places, p.Place)
		}
		if got := strings.Join(places, "|"); got != want {
			t.Errorf("%q: got %q, want %q", source, got, want)
		}
	}
}

func TestNavigationIsLeftOut(t *testing.T) {
	const links = `<a href="a">Prev</a> | <a href="b">Up</a> | <a href="c">Next</a>`
	checkTexts(t, "a.html", map[string]string{
		"<div>" + links + "</div>Text.": "Text.",
		`<div class=navheader><table><tr><th>Chapter<td><a href=a><img></a></table></div>Text.`: "Text.",
		`<div id="cookie-banner">We use cookies.</div>Text.`:                                    "Text.",
		`<h1>Title</h1><h2>Part<a href="#p">¶</a></h2><p>Text.<h2>Next</h2>More.`:               "Text.\n\nNext\nMore.",
	})
	checkTexts(t, "a.html", map[string]string{
		"<p>Buttons:</p><p>" + links + "</p>":                                "Buttons:\n\nPrev | Up | Next",
		"<p>The buttons are " + links + "</p>":                               "The buttons are Prev | Up | Next",
		"<section id=menu><h2>Menu</h2>Soup, <a href=a>bread</a>.</section>": "Soup, bread.",
		"<nav>" + links + "<p>No end.":                                       "Prev | Up | Next\n\nNo end.",
	})
}

func TestAHeadingEndsWithItsBoxAndATitleStandsOnce(t *testing.T) {
	long := "<p>" + strings.Repeat("Some words. ", 90) + "</p>"
	source := "<title>3. Backups - Site</title><h2>3. Backups</h2>" + long +
		"<div class=note><h3>Note</h3><p>No tapes.</p></div>" + long +
		"<div class=titlepage><h3>Restore</h3></div>" + long +
		"<section><h4>Files</h4>" + long + "</section>" + long
	var got []string
	for _, p := range read(t, folder(t, map[string]string{"a.html": source})).Passages {
		got = append(got, p.Title+", "+p.Place)
	}
	want := "3. Backups, ;3. Backups, ;3. Backups, ;3. Backups, Restore;" +
		"3. Backups, Restore > Files;3. Backups, Restore"
	if strings.Join(got, ";") != want {
		t.Errorf("%q", got)
	}
}

func TestMarkdownKeepsItsMeaning(t *testing.T) {
	checkTexts(t, "a.md", map[string]string{
		"The rate is ~~30~~ 38 cents.":                     "The rate is 38 cents.",
		"料金は~~30~~38円、~~[a](b)\nc~~です":                     "料金は38円、です",
		"About ~5 or ~~6, 2**10, 10<sup>3</sup>":           "About ~5 or ~~6, 2**10, 10^3",
		`Use travel\<your name> or \<b>.`:                  "Use travel<your name> or <b>.",
		"- [x] Submit\n- [ ] Approve":                      "- [x] Submit\n- [ ] Approve",
		"Run ssh <user>@<host> if a <b, or <title>.":       "Run ssh <user>@<host> if a <b, or <title>.",
		"See [[Leave rules|the page]] ![[a.png]] [[Pay]].": "See the page Pay.",
		`{% include note.html content="It is online." %}`:  "It is online.",
		"{{< note >}}\nText.\n{{< /note >}}":               "Text.",
		"Rate[^1].\n\n[^1]: Before tax.":                   "Rate[^1].\n\n[^1]: Before tax.",
		"Print `%%` and `%%` or 100%%.":                    "Print %% and %% or 100%%.",
		"```\n%% a %%\n<!-- b -->\n```":                    "%% a %%\n<!-- b -->",
		"- [One](#one)\n- [Two](#two)\n\nText.":            "Text.",
		"a | b | c\n-|-|-\n1 | | x\\|y":                    "a | b | c\n1 |  | x|y",
		"!!! warning \"Hot\"\n\n    Do *not* touch.":       "warning: Hot\n\nDo not touch.",
		"---\nA rule comes first.\n\n---\nEnd.":            "A rule comes first.\n\nEnd.",
	})
}

func TestMDX(t *testing.T) {
	checkTexts(t, "a.mdx", map[string]string{
		"# Badges\n\nLost badges are replaced.":                              "Lost badges are replaced.",
		"import A from 'a'\nexport const b = {\n\n  c: 1}\n\nText{' '}here.": "Text here.",
		"<Tabs a={[{b: x => 1}]}\n  c=\"d>\">\n    <Tab label=\"Linux\">\n\n    Use **apt**.\n\n" +
			"    </Tab>\n</Tabs>": "Linux\n\nUse apt.",
		"<>\n<div style={{a: 'b > c'}}>Text.</div>\n</>": "Text.",
		":::tip[Hint]\nText.\n:::":                       "tip: Hint Text.",
	})
}

// checkHeaders checks that every passage of a table of 200 countries begins with its header.
func checkHeaders(t *testing.T, name, source string) {
	t.Helper()
	found := read(t, folder(t, map[string]string{name: source}))
	rows := 0
	for _, p := range found.Passages {
		text := strings.TrimPrefix(p.Text, "Rates.\n\n")
		if !strings.HasPrefix(text, "Country | Hotel\nLand") || len(p.Text) > 1200 {
			t.Errorf("%s: %.60q", name, p.Text)
		}
		rows += strings.Count(text, " | 190")
	}
	if rows != 200 || len(found.Passages) < 3 {
		t.Errorf("%s: %d rows in %d passages; %v", name, rows, len(found.Passages), found.Unread)
	}
}

func countries(format string) string {
	var rows strings.Builder
	for i := range 200 {
		fmt.Fprintf(&rows, format, fmt.Sprintf("Land%03d", i))
	}
	return rows.String()
}

func TestEveryPartOfATableBeginsWithItsHeader(t *testing.T) {
	checkHeaders(t, "a.md", "Rates.\n\n| Country | Hotel |\n|:--|--:|\n"+countries("| %s | 190 |\n"))
	checkHeaders(t, "a.html", "Rates.<table><thead><tr><td>Country<td>Hotel<tbody>"+
		countries("<tr><th>%s<td>190")+"</table>")
	checkHeaders(t, "b.html", "<table><tr><td>Country<td>Hotel"+countries("<tr><td>%s<td>190"))
}

func TestPagesThatWouldTakeTooMuchMemoryAreSkipped(t *testing.T) {
	wide := "<table><tr><td>a" + strings.Repeat("<td colspan=64 rowspan=9999>b", 50) +
		strings.Repeat("<tr>", 9999)
	found := read(t, folder(t, map[string]string{
		"wide.html": wide, "lines.md": strings.Repeat("\n", 3<<20),
		"deep.rst":  strings.Repeat("- ", 100) + "a",
		"deep.html": strings.Repeat("<div><sup>", 10_000) + "Text.",
	}))
	if len(found.Unread) != 3 || len(found.Files) != 1 {
		t.Errorf("%+v, %+v", found.Unread, found.Files)
	}
	for _, u := range found.Unread {
		if u.Code != extract.CodeTooLarge {
			t.Errorf("%+v", u)
		}
	}
}

func TestLegacyEncodings(t *testing.T) {
	const russian = "\xcf\xf0\xe8\xe2\xe5\xf2"
	for _, c := range []struct{ name, raw, option, want, notice string }{
		{"a.txt", "The caf\xe9 \x96 open", "", "The café – open", "Windows-1252"},
		{"a.md", "\x8f\x6f\x92\xa3\x82\xcc\x90\x5c\x90\xbf", "", "出張の申請", "Shift_JIS"},
		{"a.txt", russian, "windows-1251", "Привет", "windows-1251"},
		{"a.html", "<meta charset=windows-1251>" + russian, "shift_jis", "Привет", ""},
		{"a.html", "<meta charset=utf-8>caf\xe9", "", "café", "Windows-1252"},
		{"a.html", "<meta charset=shift_jis>café", "", "café", ""},
	} {
		dir := folder(t, map[string]string{c.name: c.raw})
		found := readWith(t, extract.Options{Encoding: c.option}, dir)
		if texts(found) != c.want || found.Files[0].Encoding != c.notice {
			t.Errorf("%q: %+v", c.raw, found)
		}
	}
}
