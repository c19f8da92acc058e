package ingest_test

import (
	"archive/zip"
	"bytes"
	"compress/flate"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/internal/ingest"
)

const relationships = "http://schemas.openxmlformats.org/officeDocument/2006/relationships/"

// bookParts returns the parts of a workbook. Each sheet is the XML inside its worksheet element.
// Styles 1 to 7 are a date, a percentage, a record number, a Japanese date, a number with a unit,
// elapsed hours and a scientific number; 8 to 10 pad with zeros, and 11 has two branches.
func bookParts(sheets ...string) map[string]string {
	link := func(id, kind, target string) string {
		return fmt.Sprintf(`<Relationship Id=%q Type=%q Target=%q/>`, id, relationships+kind, target)
	}
	parts := map[string]string{
		"_rels/.rels": "<Relationships>" + link("1", "officeDocument", "xl/workbook.xml") +
			"</Relationships>",
		"xl/sharedStrings.xml": `<sst><si><t>text</t></si><si><t>label</t></si>
			<si><r><t xml:space="preserve">a </t></r><r><rPr><b/></rPr><t>joy</t></r></si>
			<si><t>田中</t><rPh sb="0" eb="2"><t>タナカ</t></rPh></si>
			<si><t>a_x000D_&#10;b_x005F_x0041_</t></si></sst>`,
		"xl/styles.xml": `<styleSheet><numFmts><numFmt numFmtId="164" formatCode="00000"/>
			<numFmt numFmtId="165" formatCode="[$-411]ggge&quot;年&quot;m&quot;月&quot;"/>
			<numFmt numFmtId="166" formatCode="[Red]0.0\ &quot;mmHg %&quot;"/>
			<numFmt numFmtId="167" formatCode="[h]"/><numFmt numFmtId="168" formatCode="0.0E+00"/>
			<numFmt numFmtId="169" formatCode="000\-00\-0000"/><numFmt numFmtId="171" formatCode="00000;@"/>
			<numFmt numFmtId="170" formatCode='0#" "##" "##" "##" "##'/></numFmts>
			<cellStyleXfs><xf numFmtId="14"/></cellStyleXfs>
			<cellXfs><xf numFmtId="0"/><xf numFmtId="14"/><xf numFmtId="10"/><xf numFmtId="164"/>
			<xf numFmtId="165"/><xf numFmtId="166"/><xf numFmtId="167"/><xf numFmtId="168"/>
			<xf numFmtId="169"/><xf numFmtId="170"/><xf numFmtId="171"/><AlternateContent>
			<Choice><xf numFmtId="14"/></Choice><Fallback><xf numFmtId="3"/></Fallback></AlternateContent>
			<xf numFmtId="14"/></cellXfs>
			<dxfs><dxf><numFmt numFmtId="164" formatCode="yyyy"/></dxf></dxfs></styleSheet>`,
	}
	index, links := "", link("s", "sharedStrings", "sharedStrings.xml")+
		link("f", "styles", "styles.xml")
	for i, content := range sheets {
		name := fmt.Sprint("S", i+1)
		index += fmt.Sprintf(`<sheet name=%q r:id=%[1]q/>`, name)
		links += link(name, "worksheet", "/xl/worksheets/"+name+".xml")
		parts["xl/worksheets/"+name+".xml"] = "<worksheet>" + content + "</worksheet>"
	}
	parts["xl/workbook.xml"] = "<workbook><sheets>" + index + "</sheets></workbook>"
	parts["xl/_rels/workbook.xml.rels"] = "<Relationships>" + links + "</Relationships>"
	return parts
}

// with returns the parts with a text replaced in the workbook's index.
func with(parts map[string]string, old, text string) map[string]string {
	parts["xl/workbook.xml"] = strings.Replace(parts["xl/workbook.xml"], old, text, 1)
	return parts
}

func zipped(t testing.TB, parts map[string]string, more ...func(*zip.Writer) error) []byte {
	t.Helper()
	var b bytes.Buffer
	w := zip.NewWriter(&b)
	for _, name := range slices.Sorted(maps.Keys(parts)) {
		f, err := w.CreateHeader(&zip.FileHeader{Name: name})
		if err == nil {
			_, err = io.WriteString(f, parts[name])
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	for _, add := range more {
		if err := add(w); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

// textRows returns the XML of rows such as "a|b"; an empty row is left blank.
func textRows(rows ...string) (xml string) {
	for _, row := range rows {
		xml += "<row>"
		for cell := range strings.SplitSeq(row, "|") {
			xml += `<c t="inlineStr"><is><t>` + cell + "</t></is></c>"
		}
		xml += "</row>"
	}
	return xml
}

func readBook(raw []byte, sheet string) (*ingest.Table, error) {
	f, err := ingest.Open(raw, "", sheet)
	if err != nil {
		return nil, err
	}
	return f.Table("text", known)
}

func TestWorkbookCells(t *testing.T) {
	const (
		plain       = "<sheets>"
		from1904    = `<workbookPr date1904="1"/><sheets>`
		recalculate = `<calcPr fullCalcOnLoad="1"/><sheets>`
	)
	for _, c := range []struct {
		settings, cell, want string
		kind                 ingest.CellKind
		exact                bool
	}{
		{plain, `t="s"><v>2</v>`, "a joy", ingest.CellPlain, false},
		{plain, `t="s"><v>3</v>`, "田中", ingest.CellPlain, false},
		{plain, `t="s"><v>4</v>`, "a\nb_x0041_", ingest.CellPlain, false},
		{plain, `t="inlineStr"><is><t> 1,5 </t></is>`, "1,5", ingest.CellPlain, false},
		{plain, `><v>1.3999999999999999</v>`, "1.4", ingest.CellPlain, true},
		{plain, `s="7"><v>1.5E-9</v>`, "1.5e-09", ingest.CellPlain, true},
		{plain, `s="5"><v>120</v>`, "120", ingest.CellPlain, true},
		{plain, `s="3"><v>123</v>`, "00123", ingest.CellPlain, false},
		{plain, `s="8"><v>12345678</v>`, "012345678", ingest.CellPlain, false},
		{plain, `s="9"><v>123456789</v>`, "0123456789", ingest.CellPlain, false},
		{plain, `s="10"><v>123</v>`, "00123", ingest.CellPlain, false},
		{plain, `s="11"><v>67</v>`, "67", ingest.CellPlain, true},
		{plain, `s="12"><v>67</v>`, "1900-03-07", ingest.CellDate, false},
		{plain, `><v>411111111111111</v>`, "411111111111111", ingest.CellPlain, true},
		{plain, `s="3"><v>4111111111111110</v>`, "4.11111111111111e+15", ingest.CellPlain, true},
		{plain, `t="str"><v>a_xD83D__xDE00_</v>`, "a😀", ingest.CellPlain, false},
		{plain, `s="2"><v>0.07</v>`, "7%", ingest.CellPercent, true},
		{plain, `t="b"><v>0</v>`, "FALSE", ingest.CellPlain, false},
		{plain, `s="1"><v>59</v>`, "1900-02-28", ingest.CellDate, false},
		{plain, `s="4"><v>45352.75</v>`, "2024-03-01 18:00:00", ingest.CellDate, false},
		{from1904, `s="1"><v>43890</v>`, "2024-03-01", ingest.CellDate, false},
		{plain, `s="1"><v>0.5</v>`, "12:00:00", ingest.CellDate, false},
		{plain, `s="6"><v>1.5</v>`, "36:00:00", ingest.CellDate, false},
		{plain, `t="d"><v>2024-03-01T00:00:00</v>`, "2024-03-01", ingest.CellDate, false},
		{plain, `><f>1-1</f><v>0</v>`, "0", ingest.CellPlain, true},
		{plain, `t="str"><f>A1</f><v>text</v>`, "text", ingest.CellPlain, false},
		{plain, `t="str"><f>""</f><v></v>`, "", ingest.CellPlain, false},
		{plain, `><f>1+1</f><v/>`, "=1+1", ingest.CellFormula, false},
		{recalculate, `><f>1+1</f><v>0</v>`, "=1+1", ingest.CellFormula, false},
		{recalculate, `><v>0</v>`, "0", ingest.CellPlain, true},
		{plain, `t="e"><f>1/0</f><v>#DIV/0!</v>`, "#DIV/0!", ingest.CellError, false},
		{plain, `><v>NaN</v>`, "#NUM!", ingest.CellError, false},
	} {
		sheet := textRows("label|text") + `<row r="7"><c r="A7"><v>1</v></c><c r="B7" ` + c.cell +
			"</c></row>"
		table, err := readBook(zipped(t, with(bookParts(sheet), plain, c.settings)), "")
		if err != nil {
			t.Errorf("%s: %v", c.cell, err)
			continue
		}
		got := table.Rows[0][1]
		if got.Shown() != c.want || got.Kind != c.kind || got.Exact != c.exact ||
			got.Errorf("x").Error() != "cell B7: x" {
			t.Errorf("%s: %+v, want %q", c.cell, got, c.want)
		}
	}
}

func TestWorkbookLayouts(t *testing.T) {
	const want = "text|label/a|yes/b|yes/"
	table := textRows("text|label", "a|yes", "b|yes")
	for name, parts := range map[string]map[string]string{
		"title": bookParts(textRows("Reviews", "", "text|label", "a|yes", "", "b|yes") +
			`<mergeCell ref="A1:B1"/>`),
		"wide title":    bookParts(textRows("Saved|today", "", "text|label", "a|yes", "b|yes")),
		"merged cells":  bookParts(textRows("text|label", "a|yes", "b|covered") + `<mergeCell ref="B2:B3"/>`),
		"merged header": bookParts(textRows("text", "|label", "a|yes", "b|yes") + `<mergeCell ref="A1:A2"/>`),
		"second sheet":  bookParts(textRows("Notes", "text|a review"), table, ""),
		"margin":        bookParts(textRows("||text|label", "||a|yes", "||b|yes")),
		"template":      bookParts(textRows("text|label"), table),
		"hidden sheet": with(bookParts(textRows("text|label", "old|no"), table), `name="S1"`,
			`name="S1" state="hidden"`),
	} {
		if got, err := readBook(zipped(t, parts), ""); err != nil || flat(got) != want {
			t.Errorf("%s: %+v, %v", name, got, err)
		}
	}
	hidden := strings.Replace(table, "</row><row>", `</row><row hidden="1">`, 1)
	got, err := readBook(zipped(t, bookParts(textRows("text|label", "c|no"), hidden)), "s2")
	if err != nil || flat(got) != want || got.Sheet != "S2" || !slices.Equal(got.Hidden, []int{2}) {
		t.Errorf("hidden row: %+v, %v", got, err)
	}
}

func TestOtherSheetsAreNamed(t *testing.T) {
	table := textRows("text|label", "a|yes")
	parts := with(bookParts(textRows("Notes"), table, "", table, "<row><c"), `name="S4"`,
		`name="S4" state="hidden"`)

	// The empty sheet is not worth a notice, and the damaged one does not stop the chosen one.
	got, err := readBook(zipped(t, parts), "S2")
	if err != nil {
		t.Fatal(err)
	}
	const want = `only the sheet "S2" was read, and not "S1", "S5" and the hidden "S4"`
	if notice := got.SheetNotice(); notice != want || len(got.HiddenSheetWarnings()) != 1 {
		t.Errorf("got %q and %q", notice, got.HiddenSheetWarnings())
	}
}

func TestIndependentRowsOfWorkbook(t *testing.T) {
	open := func(sheet string) (*ingest.Rows, error) {
		return ingest.OpenIndependent(bytes.NewReader(zipped(t, bookParts(sheet))), "", "",
			func(name string) bool { return name == "label" })
	}

	if _, err := open(textRows("id|remark", "a|none", "b|label", "c|yes")); err == nil {
		t.Error("a row of data became the header")
	}

	rows, err := open(textRows("text|label", "a|yes", "b") + `<mergeCell ref="B2:B3"/>`)
	if err != nil {
		t.Fatal(err)
	}
	var labels []string
	for cells, err := range rows.All() {
		if err != nil {
			t.Fatal(err)
		}
		labels = append(labels, cells[1].Text)
	}
	if !slices.Equal(labels, []string{"yes", ""}) {
		t.Errorf("got the labels %q, want the merged one in its first row alone", labels)
	}
}

// inflating adds a part that unpacks to a quarter of the limit, and declares the given size.
func inflating(name string, declared uint64) func(*zip.Writer) error {
	return func(w *zip.Writer) error {
		var block bytes.Buffer
		packer, err := flate.NewWriter(&block, flate.BestSpeed)
		if err != nil {
			return err
		}
		_, err = packer.Write(bytes.Repeat([]byte("<a/>"), 1<<18))
		if err = errors.Join(err, packer.Flush()); err != nil {
			return err
		}
		packed := bytes.Repeat(block.Bytes(), ingest.WorkbookBytesMax/4>>20)
		f, err := w.CreateRaw(&zip.FileHeader{
			Name: name, Method: zip.Deflate, CRC32: crc32.ChecksumIEEE(nil),
			CompressedSize64: uint64(len(packed)), UncompressedSize64: declared,
		})
		if err == nil {
			_, err = f.Write(packed)
		}
		return err
	}
}

func TestWorkbooksAreRefused(t *testing.T) {
	const sheet, large = "xl/worksheets/S1.xml", ingest.WorkbookBytesMax / 4
	table, header := textRows("text|label", "a|yes"), textRows("text|label")
	book := func(sheets ...string) []byte { return zipped(t, bookParts(sheets...)) }
	long, many, cut := bookParts(header+strings.Repeat(`<row><c t="s"><v>0</v></c></row>`, 100)),
		bookParts(table), bookParts(table)
	long["xl/sharedStrings.xml"] = "<sst><si><t>" + strings.Repeat("a", 1e6) + "</t></si></sst>"
	for i := range 4096 {
		many[fmt.Sprint(i)] = ""
	}
	cut[sheet] = "<worksheet>" + table
	for name, c := range map[string]struct {
		raw         []byte
		sheet, code string
	}{
		"xls": {[]byte("\xd0\xcf\x11\xe0W\x00o\x00r\x00k\x00"), "", ingest.CodeOldWorkbook},
		"password": {
			append([]byte("\xd0\xcf\x11\xe0"), encoded(t, "utf-16le", "EncryptedPackage")...),
			"", ingest.CodeEncrypted,
		},
		"ods":           {zipped(t, map[string]string{"content.xml": ""}), "", ingest.CodeOldWorkbook},
		"cut archive":   {book(table)[:500], "", ingest.CodeDamaged},
		"cut sheet":     {zipped(t, cut), "", ingest.CodeDamaged},
		"changed cell":  {bytes.Replace(book(table), []byte("yes"), []byte("no!"), 1), "", ingest.CodeDamaged},
		"missing text":  {book(header + `<row><c t="s"><v>9</v></c></row>`), "", ingest.CodeDamaged},
		"row order":     {book(table + `<row r="1"/>`), "", ingest.CodeDamaged},
		"long tag":      {book(table + "<a" + strings.Repeat(` b=""`, 1<<18) + "/>"), "", ingest.CodeDamaged},
		"two sheets":    {book(table, table), "", ingest.CodeSheet},
		"unknown sheet": {book(table), "S9", ingest.CodeSheet},
		"sheet of CSV":  {[]byte("text\na\n"), "S1", ingest.CodeSheet},
		"no cells":      {book(""), "", ingest.CodeEmpty},
		"many files":    {zipped(t, many), "", ingest.CodeTooLarge},
		"shared text":   {zipped(t, long), "", ingest.CodeTooLarge},
		"far cells":     {book(header + strings.Repeat(`<row><c r="XFD"><v>1</v></c></row>`, 300)), "", ingest.CodeTooLarge},
		"large sheet":   {zipped(t, bookParts(table), inflating(sheet, large)), "", ingest.CodeTooLarge},
		"large strings": {zipped(t, bookParts(table), inflating("xl/sharedStrings.xml", large)), "", ingest.CodeTooLarge},
		"false size":    {zipped(t, bookParts(table), inflating(sheet, 1000)), "", ingest.CodeDamaged},
	} {
		_, err := readBook(c.raw, c.sheet)
		if e, ok := errors.AsType[*ingest.InputError](err); !ok || e.Code != c.code {
			t.Errorf("%s: %v, want %s", name, err, c.code)
		}
	}
}

// TestSheetsShareOneBudget: searching many sheets for a header cannot unpack without end.
func TestSheetsShareOneBudget(t *testing.T) {
	filler := strings.Repeat("<a/>", 2000)
	f, err := ingest.Open(zipped(t, bookParts(filler, filler, filler+"<")), "", "")
	if err != nil {
		t.Fatal(err)
	}
	f.SetBudget(2 * int64(len(filler)))
	_, err = f.Table("", known)
	if e, ok := errors.AsType[*ingest.InputError](err); !ok || e.Code != ingest.CodeTooLarge {
		t.Error(err)
	}
}

func TestSheetsShareTheLimitOfCells(t *testing.T) {
	var rows strings.Builder
	for i := range 10 {
		fmt.Fprintf(&rows, `<row><c r="XFD%d"><v>1</v></c></row>`, i+1)
	}
	sheets := slices.Repeat([]string{"<sheetData>" + rows.String() + "</sheetData>"}, 27)
	f, err := ingest.Open(zipped(t, bookParts(sheets...)), "", "")
	if err != nil {
		t.Fatal(err)
	}
	_, err = f.Table("", func(string) bool { return false })
	if e, ok := errors.AsType[*ingest.InputError](err); !ok || e.Code != ingest.CodeTooLarge {
		t.Error(err)
	}
}

func TestNoteBesideATableIsNoRow(t *testing.T) {
	f, err := ingest.Open(zipped(t, bookParts(`<sheetData><row><c t="s"><v>0</v></c></row>
		<row><c t="s"><v>2</v></c></row><row r="5"><c r="E5" t="s"><v>3</v></c></row></sheetData>`)),
		"", "")
	if err != nil {
		t.Fatal(err)
	}
	if table, err := f.Table("", known); err != nil || len(table.Rows) != 1 {
		t.Errorf("%+v, %v", table, err)
	}
}

// TestShortRowsAreBounded: rows are padded to the header's width, which multiplies their size.
func TestShortRowsAreBounded(t *testing.T) {
	text := "text" + strings.Repeat(",x", 2100) + strings.Repeat("\na", 2100)
	if _, err := ingest.ReadTable(text, "", known); err == nil {
		t.Error("a table was padded beyond the limit of cells")
	}
}

func checkTable(t *testing.T, table *ingest.Table, err error) {
	t.Helper()
	if err != nil {
		if _, ok := errors.AsType[*ingest.InputError](err); !ok {
			t.Errorf("error %v", err)
		}
		return
	}
	for _, row := range table.Rows {
		if len(row) < len(table.Columns) || len(row) == 0 {
			t.Errorf("%d cells under %d columns", len(row), len(table.Columns))
		}
	}
}

// FuzzWorkbook changes the XML of one part, because a changed archive fails its checksums.
func FuzzWorkbook(f *testing.F) {
	parts := bookParts(textRows("text|label", "a") + `<row r="4" hidden="1"><c r="B4" s="1"><f>A1</f>` +
		`<v>4.5</v></c><c t="s"><v>3</v></c></row><mergeCell ref="A2:B4"/>`)
	names := slices.Sorted(maps.Keys(parts))
	for i, name := range names {
		f.Add(uint8(i), parts[name])
	}
	f.Fuzz(func(t *testing.T, part uint8, content string) {
		changed := maps.Clone(parts)
		changed[names[int(part)%len(names)]] = content
		table, err := readBook(zipped(t, changed), "")
		checkTable(t, table, err)
	})
}

func FuzzOpen(f *testing.F) {
	f.Add(zipped(f, bookParts(textRows("text|label", "a|b"))))
	f.Add([]byte("```csv\nTitle;\nid;review\n1;caf\xe9\n```\n"))
	f.Fuzz(func(t *testing.T, raw []byte) {
		table, err := readBook(raw, "")
		checkTable(t, table, err)
		if file, err := ingest.Open(raw, "", ""); err == nil {
			table, err = file.Guess("")
			checkTable(t, table, err)
		}
	})
}
