package extract_test

import (
	"archive/zip"
	"fmt"
	"maps"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/library/extract"
)

const wordBody = `<p><pPr><pStyle val="H1"/></pPr><r><t>Sick leave</t></r></p>
<p><r><t>Call by </t></r><del><r><delText>ten</delText></r></del><ins><r><t>nine</t></r></ins>
<r><rPr><vertAlign val="superscript"/></rPr><footnoteReference id="2"/></r></p>
<tbl><tr><tc><tcPr><vMerge val="restart"/></tcPr><p><r><t>a</t></r></p></tc>
<tc><p><r><t>b</t></r></p></tc></tr>
<tr><tc><tcPr><vMerge/></tcPr><p/></tc><tc><p><r><t>c</t></r></p></tc></tr>
<tr><trPr><del/></trPr><tc><p><r><t>gone</t></r></p></tc></tr>
<tr><trPr><gridBefore val="1"/></trPr><tc><p><r><t>d</t></r></p></tc></tr></tbl>`

// wordFile returns a Word document with a body, and a few styles, lists and notes.
func wordFile(t testing.TB, body string) string {
	t.Helper()
	var file strings.Builder
	z := zip.NewWriter(&file)
	for name, text := range map[string]string{
		"_rels/.rels": `<R><R Type="x/officeDocument" Target="word/main.xml"/></R>`,
		"word/_rels/main.xml.rels": `<R><R Type="x/styles" Target="s.xml"/>` +
			`<R Type="x/numbering" Target="/word/n.xml"/><R Type="x/footnotes" Target="f.xml"/>` +
			`<R Type="x/comments" Target="c.xml"/></R>`,
		"word/main.xml": "\ufeff<document><body>" + body + "</body></document>",
		"word/s.xml": `<s><style styleId="H1"><name val="heading 1"/></style>` +
			`<style styleId="Toc"><name val="toc 1"/></style>` +
			`<style styleId="Note"><basedOn val="Hidden"/></style>` +
			`<style styleId="Hidden"><basedOn val="Note"/><rPr><vanish/></rPr></style></s>`,
		"word/n.xml": `<n><abstractNum abstractNumId="0"><lvl ilvl="0"><start val="1"/>` +
			`<numFmt val="decimal"/><lvlText val="%1."/></lvl><lvl ilvl="1"><start val="1"/>` +
			`<numFmt val="lowerLetter"/><lvlText val="%1(%2)"/></lvl></abstractNum>` +
			`<num numId="1"><abstractNumId val="0"/></num><num numId="2"><abstractNumId val="0"/>` +
			`<lvlOverride ilvl="0"><startOverride val="7"/></lvlOverride></num>` +
			`<num numId="3"><abstractNumId val="0"/><lvlOverride ilvl="0"><lvl ilvl="0"><start val="1"/>` +
			`<numFmt val="lowerLetter"/><lvlText val="(%1)"/></lvl></lvlOverride></num>` +
			`<abstractNum abstractNumId="1"><numStyleLink val="Legal"/></abstractNum>` +
			`<abstractNum abstractNumId="2"><styleLink val="Legal"/><lvl ilvl="0"><start val="1"/>` +
			`<numFmt val="upperRoman"/><lvlText val="Article %1"/></lvl><lvl ilvl="1"><start val="1"/>` +
			`<numFmt val="decimalZero"/><isLgl/><lvlText val="Section %1.%2"/></lvl></abstractNum>` +
			`<num numId="4"><abstractNumId val="1"/></num></n>`,
		"word/f.xml": `<f><footnote id="2"><p><r><t>Local time.</t></r></p></footnote></f>`,
		"word/c.xml": `<c><comment id="0"><p><r><t>secret</t></r></p></comment></c>`,
	} {
		w, err := z.Create(name)
		if err == nil {
			_, err = w.Write([]byte(text))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := z.Close(); err != nil {
		t.Fatal(err)
	}
	return file.String()
}

func TestWordDocuments(t *testing.T) {
	run := func(properties, text string) string {
		return "<r><rPr>" + properties + "</rPr><t>" + text + "</t></r>"
	}
	item := func(list, level string) string {
		return `<p><pPr><numPr><ilvl val="` + level + `"/><numId val="` + list + `"/></numPr></pPr>` +
			run("", "x") + "</p>"
	}
	field := func(data string) string {
		return "<r><fldChar><ffData>" + data + "</ffData></fldChar></r>"
	}
	const raised, symbols = `<vertAlign val="superscript"/>`, `<rFonts ascii="Symbol"/>`
	a, secret := run("", "a"), run("", "secret")
	box := "<txbxContent><p>" + run("", "box") + "</p></txbxContent>"
	for _, c := range []struct{ body, want string }{
		{wordBody, "Call by nine[1]\n\n[1] Local time.\n\na | b\na | c\n| d"},
		{"<p>" + run("<strike/>", "30") + run(`<strike val="0"/>`, "38") + "</p>", "38"},
		{"<p>" + run("", "10") + run(raised, "-") + run(raised, "6") + "</p>", "10^-6"},
		{"<p>" + run("", "55") + run(`<position val="8"/><sz val="19"/>`, "1") + "</p>", "55^1"},
		{"<p>" + a + run("<vanish/>", "secret") + run(`<rStyle val="Note"/>`, "secret") + "</p>", "a"},
		{"<p>" + a + `<moveFrom>` + secret + `</moveFrom><r><commentReference id="0"/></r></p>`, "a"},
		{"<p>" + run("<rPrChange><rPr><strike/></rPr></rPrChange>", "&lt;b&gt;") + "</p>", "<b>"},
		{`<p><pPr><pStyle val="Toc"/></pPr>` + secret + "</p><p>" + a + "</p>", "a"},
		{"<p><r><instrText>REF secret</instrText></r><hyperlink>" + a + "</hyperlink></p>", "a"},
		{"<p>" + a + "<r><Choice>" + box + "</Choice><Fallback>" + box + "</Fallback></r></p>", "a\n\nbox"},
		{`<p><r><sym font="Symbol" char="F0B3"/><t>5</t><noBreakHyphen/><t>6</t></r></p>`, "≥5-6"},
		{item("1", "0") + item("1", "1") + item("1", "0") + item("2", "0"), "1. x\n1(a) x\n2. x\n7. x"},
		{item("1", "0") + strings.Replace(item("1", "0"), "<rPr>", "<rPr><strike/>", 1) + item("1", "0"), "1. x\n3. x"},
		{item("1", "0") + `<p><pPr><numPr><numId val="1"/></numPr><rPr><del/></rPr></pPr></p>` + item("1", "0"), "1. x\n2. x"},
		{item("3", "0") + item("3", "0"), "(a) x\n(b) x"},
		{item("4", "0") + item("4", "1"), "Article I x\nSection 1.01 x"},
		{"<p>" + run("", "50 ") + run(symbols, "m") + run("", "g ") + run(symbols, "\uf0b3 3") + "</p>", "50 μg ≥ 3"},
		{"<p>" + run(symbols, "\uf0a3\uf0d6\uf0f2\uf0ff") + run("", "\uf0b3") + "</p>", "≤√∫\ufffd\ufffd"},
		{"<p>" + field(`<checkBox><default val="0"/></checkBox>`) + a + field("<checkBox><checked/></checkBox>") + "</p>", "☐a☒"},
		{"<p>" + field(`<ddList><result val="1"/><listEntry val="A"/><listEntry val="B"/></ddList>`) + "</p>", "B"},
		{`<p><r><sym font="Wingdings" char="F0FE"/><sym font="Wingdings" char="F021"/></r></p>`, "☑\ufffd"},
		{"<p>" + a + "</p></body><body><p>" + a + "</p>", "a\n\na"},
		{"<p>" + a + `</p><altChunk id="1"/>`, "a\n\n[embedded document not read]"},
	} {
		checkTexts(t, "a.docx", map[string]string{wordFile(t, c.body): c.want})
	}
	p := read(t, folder(t, map[string]string{"a.docx": wordFile(t, wordBody)})).Passages[0]
	if p.Title != "Sick leave" || p.Place != "" {
		t.Errorf("%q", p)
	}
	row := "<tr><tc><p><r><t>%s</t></r></p></tc><tc><p><r><t>190</t></r></p></tc></tr>"
	header := strings.NewReplacer("%s", "Country", "190", "Hotel").Replace(row)
	checkHeaders(t, "a.docx", wordFile(t, "<tbl>"+header+countries(row)+"</tbl>"))
}

func TestEveryWordReachesAPassage(t *testing.T) {
	var body strings.Builder
	var words []string
	// Each paragraph has an outline level, or 9 for body text, and a number of words.
	for _, p := range [][2]int{
		{0, 60}, {1, 2}, {2, 8}, {2, 9}, {2, 3}, {9, 20}, {1, 70}, {2, 4}, {9, 5}, {1, 2}, {2, 2}, {3, 2},
	} {
		fmt.Fprintf(&body, `<p><pPr><outlineLvl val="%d"/></pPr><r><t>`, p[0])
		for range p[1] {
			words = append(words, fmt.Sprintf("w%dx", len(words)))
			body.WriteString(words[len(words)-1] + " ")
		}
		body.WriteString("</t></r></p>")
	}
	body.WriteString("<p><r><t>\ue000</t><drawing><chart/></drawing></r></p><altChunk/>")
	found := read(t, folder(t, map[string]string{"a.docx": wordFile(t, body.String())}))
	all := fmt.Sprint(found.Passages)
	for _, word := range words {
		if !strings.Contains(all, word) {
			t.Fatalf("%s is not in %s", word, all)
		}
	}
	if f := found.Files[0]; f.UnreadCharacters != 1 || f.UnreadParts != 2 {
		t.Errorf("got %+v", f)
	}
}

func TestJoinedSectionsKeepAllHeadings(t *testing.T) {
	// Each digit is the outline level of a paragraph, or 9 for body text.
	for _, levels := range []string{"91239", "129129", "19119", "1292"} {
		var body strings.Builder
		for i, level := range levels {
			fmt.Fprintf(&body, `<p><pPr><outlineLvl val="%c"/></pPr><r><t>w%d</t></r></p>`, level, i)
		}
		found := read(t, folder(t, map[string]string{"a.docx": wordFile(t, body.String())}))
		for i := range levels {
			if all := fmt.Sprint(found.Passages); !strings.Contains(all, fmt.Sprint("w", i)) {
				t.Errorf("%s: paragraph %d is not in %s", levels, i, all)
			}
		}
	}
}

func TestBadWordDocumentsAreNamed(t *testing.T) {
	const compound = "\xd0\xcf\x11\xe0"
	good := wordFile(t, wordBody)
	found := read(t, folder(t, map[string]string{
		"good.docx": good, "~$good.docx": "lock", "cut.docx": good[:len(good)/2], "empty.docx": "",
		"unclosed.docx": wordFile(t, "<p>"), "old.docx": compound,
		"encrypted.docx": compound + "E\x00n\x00c\x00r\x00y\x00p\x00t\x00",
		"entity.docx":    wordFile(t, `<!DOCTYPE a [<!ENTITY e SYSTEM "good.docx">]>&e;`),
		"deep.docx":      wordFile(t, strings.Repeat("<p>", 200)+strings.Repeat("</p>", 200)),
		"token.docx":     wordFile(t, strings.Repeat(" ", 5<<20)),
		"inflates.docx":  wordFile(t, strings.Repeat("<p/>"+strings.Repeat(" ", 1<<20), 65)),
	}))
	want := map[string]string{
		"cut.docx": extract.CodeDamaged, "empty.docx": extract.CodeDamaged,
		"unclosed.docx": extract.CodeDamaged, "entity.docx": extract.CodeDamaged,
		"old.docx": extract.CodeUnsupported, "encrypted.docx": extract.CodeEncrypted,
		"deep.docx": extract.CodeTooLarge, "token.docx": extract.CodeTooLarge,
		"inflates.docx": extract.CodeTooLarge,
	}
	if !maps.Equal(codes(found), want) || found.Documents != 1 {
		t.Errorf("%+v", found.Unread)
	}
}

func TestWordPicturesAreMarked(t *testing.T) {
	const mark, a = "[picture not read]", "<r><t>a</t></r>"
	drawing := func(kind, id, height, properties string) string {
		return fmt.Sprintf(`<r><drawing><%s><extent cx="900000" cy="%s"/><docPr descr="yes">%s</docPr>`+
			`<graphic><pic><blipFill><blip embed="%s"/></blipFill></pic></graphic></%[1]s></drawing></r>`,
			kind, height, properties, id)
	}
	p := func(content ...string) string { return "<p>" + strings.Join(content, "") + "</p>" }
	inline, logo := drawing("inline", "1", "150000", ""), drawing("anchor", "2", "150000", "")
	const shape = `<shape><imagedata id="3"/></shape>`
	row := "<tr><tc>" + p(a) + "</tc><tc>" + p(inline) + "</tc></tr>"
	for name, c := range map[string]struct {
		body, want string
		parts      int
	}{
		"in a sentence": {p(a, inline, a, inline), "a " + mark + " a " + mark, 2},
		"VML":           {p(a, "<r><pict>"+shape+"</pict></r>"), "a " + mark, 1},
		"repeated logo": {p(a, logo, a) + p(logo, a), "aa\n\n" + mark + "\n\na", 1},
		"bullets":       {p(inline, a) + p(inline, a), mark + " a\n\na", 1},
		"heading":       {`<p><pPr><pStyle val="H1"/></pPr>` + a + inline + "</p>" + p(a), mark + "\n\na", 1},
		"cells": {
			"<tbl>" + row + row + "</tbl>", "a | [picture not read: yes]\na | [picture not read: yes]", 2,
		},
		"preview":    {p("<r><object>" + shape + "<OLEObject/></object></r>"), "[embedded object not read]", 1},
		"rule":       {p(a, drawing("inline", "1", "19050", "")), "a", 0},
		"VML rule":   {p(a, `<r><pict><shape hr="t"><imagedata id="3"/></shape></pict></r>`), "a", 0},
		"text box":   {p(a, `<r><pict><shape><imagedata title=""/></shape></pict></r>`), "a", 0},
		"decorative": {p(a, drawing("inline", "1", "150000", `<extLst><ext/><ext><decorative val="1"/></ext></extLst>`)), "a", 0},
		"deleted":    {p(a, "<del>"+inline+"</del>"), "a", 0},
	} {
		found := read(t, folder(t, map[string]string{"a.docx": wordFile(t, c.body)}))
		if len(found.Passages) != 1 || found.Passages[0].Text != c.want ||
			found.Files[0].UnreadParts != c.parts {
			t.Errorf("%s: got %q, %+v", name, found.Passages, found.Files)
		}
	}
}
