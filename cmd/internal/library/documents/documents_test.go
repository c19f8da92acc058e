package documents

import (
	"bytes"
	"compress/zlib"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/internal/slowtest"
	"github.com/cerberus-host/cerberus/library/extract"
)

// interpreter returns an engine that starts quickly, and has no timeout that load could trigger.
func interpreter(t testing.TB) *engine {
	t.Helper()
	e := &engine{memoryBytes: 32 << 20, pageTimeout: fileTimeout, interpret: true}
	t.Cleanup(e.close)
	return e
}

// pdf describes a file. Its objects 1 and 2 are the catalog and the page tree, the extra objects
// follow from 3, and then the pages.
type pdf struct {
	catalog, trailer, page string
	extra, contents        []string
}

const fonts = `/F<</Type/Font/Subtype/Type1/BaseFont/Helvetica>>
/Bold<</Type/Font/Subtype/Type1/BaseFont/Helvetica-Bold>>
/Symbol<</Type/Font/Subtype/Type1/BaseFont/Symbol>>
/Wingdings<</Type/Font/Subtype/TrueType/BaseFont/Wingdings-Regular/Encoding/WinAnsiEncoding>>
/Unnamed<</Type/Font/Subtype/Type1/BaseFont/Other/FirstChar 65/Widths[600 600]
/Encoding<</Differences[65/g1/g2]>>>>`

func stream(dictionary, data string) string {
	return fmt.Sprintf("<<%s/Length %d>>stream\n%s\nendstream", dictionary, len(data), data)
}

func (p pdf) bytes() []byte {
	objects := append([]string{"<</Type/Catalog/Pages 2 0 R" + p.catalog + ">>", ""}, p.extra...)
	kids := ""
	for _, content := range p.contents {
		if !strings.HasPrefix(content, "<<") {
			content = stream("", content)
		}
		kids += fmt.Sprintf("%d 0 R ", len(objects)+1)
		objects = append(objects, fmt.Sprintf("<</Type/Page/Parent 2 0 R/Contents %d 0 R%s>>",
			len(objects)+2, p.page), content)
	}
	objects[1] = fmt.Sprintf("<</Type/Pages/Count %d/Kids[%s]/MediaBox[0 0 600 800]/Resources"+
		"<</XObject<</X 3 0 R>>/Font<<%s>>>>>>", len(p.contents), kids, fonts)
	file, table := "%PDF-1.4\n", "0000000000 65535 f \n"
	for i, object := range objects {
		table += fmt.Sprintf("%010d 00000 n \n", len(file))
		file += fmt.Sprintf("%d 0 obj\n%s\nendobj\n", i+1, object)
	}
	return fmt.Appendf(nil, "%sxref\n0 %d\n%strailer<</Root 1 0 R/Size %[2]d%[4]s>>\nstartxref\n%d\n%%%%EOF",
		file, len(objects)+1, table, p.trailer, len(file))
}

// lines draws lines of text downwards from a point.
func lines(x, y, size int, texts ...string) string {
	return fmt.Sprintf("BT /F %d Tf 12 TL %d %d Td (%s) Tj ET\n", size, x, y,
		strings.Join(texts, ") Tj T* ("))
}

func onePage(content string) pdf { return pdf{contents: []string{content}} }

const picture = "q 600 0 0 800 0 0 cm BI /W 1 /H 1 /BPC 8 /CS /G ID x EI Q\n"

func readFile(t *testing.T, e *engine, raw []byte) *extract.Found {
	t.Helper()
	name := filepath.Join(t.TempDir(), "a.pdf")
	if err := os.WriteFile(name, raw, 0o600); err != nil {
		t.Fatal(err)
	}
	found, err := extract.ReadWith(t.Context(), []string{name}, extract.Options{PDF: e.read})
	if err != nil {
		t.Fatal(err)
	}
	return found
}

// placesAndTexts returns a line for each passage.
func placesAndTexts(found *extract.Found) string {
	var list []string
	for _, p := range found.Passages {
		list = append(list, p.Place+": "+p.Text)
	}
	return strings.Join(list, "\n")
}

func TestTextOfAPage(t *testing.T) {
	e := interpreter(t)
	rate := lines(50, 500, 10, "Pay 30 38 cents.")
	annotated := func(annotation string) pdf {
		return pdf{page: "/Annots[<</Rect[69 498 81 508]" + annotation + ">>]", contents: []string{rate}}
	}
	for _, c := range []struct {
		name string
		file pdf
		want string
	}{
		{
			"hyphens", onePage(lines(50, 500, 10, "A well-known reim-", "bursement is well-", "known.")),
			"A well-known reimbursement is well-known.",
		},
		{
			"exponent", onePage("BT /F 10 Tf 50 500 Td (10) Tj /F 7 Tf 4 Ts (3) Tj /F 10 Tf 0 Ts ( ml) Tj ET"),
			"10^3 ml",
		},
		{
			"fraction", onePage("BT /F 10 Tf 50 500 Td (Add 1) Tj /F 7 Tf 3 Ts (1) Tj /F 10 Tf 0 Ts (/) Tj " +
				"/F 7 Tf -2 Ts (2) Tj ET"),
			"Add 1 1/2",
		},
		{"stroke", onePage(rate + "70 503 m 81 503 l S"), "Pay ~~30~~ 38 cents."},
		{"underline and grid", onePage(rate + "70 498 m 81 498 l S 0 503 m 400 503 l S"), "Pay 30 38 cents."},
		{
			"struck by a reviewer", annotated("/Subtype/StrikeOut/QuadPoints[70 508 81 508 70 498 81 498]"),
			"Pay ~~30~~ 38 cents.",
		},
		{"comment", annotated("/Subtype/Text/Contents(secret)"), "Pay 30 38 cents."},
		{"redaction", annotated("/Subtype/Redact"), "Pay 38 cents."},
		{"black box", onePage(rate + "69 498 13 10 re f"), "Pay 38 cents."},
		{"blue under black", onePage("0 0 1 rg " + rate + " 0 g 69 498 13 10 re f"), "Pay 38 cents."},
		{"white on black", onePage("40 490 200 30 re f 1 g " + rate), "Pay 30 38 cents."},
		{"off the page", onePage(rate + lines(700, 400, 10, "secret")), "Pay 30 38 cents."},
		{"watermark", onePage(rate + "BT /F 50 Tf .7 .7 -.7 .7 99 99 Tm (DRAFT) Tj ET"), "Pay 30 38 cents."},
		{
			"spaces by letter spacing", onePage("BT /F 10 Tf 50 500 Td (I) Tj 2.8 Tc (ft) Tj 0 Tc [280(he)] TJ ET"),
			"If the",
		},
		{"kerning by a space", onePage("BT /F 10 Tf -2.5 Tw 50 500 Td (ho use) Tj ET"), "house"},
		{"landscape", pdf{page: "/Rotate 90", contents: []string{
			"0 1 -1 0 600 0 cm " + lines(50, 300, 10, "Taxi rides are", "refunded."),
		}}, "Taxi rides are refunded."},
	} {
		if got := placesAndTexts(readFile(t, e, c.file.bytes())); got != "page 1: "+c.want {
			t.Errorf("%s: %q", c.name, got)
		}
	}
}

func TestATitleIsNotJoinedToAHeadingOfItsSize(t *testing.T) {
	found := readFile(t, interpreter(t), onePage(lines(270, 700, 18, "Safety")+
		lines(50, 672, 18, "Fire")+lines(50, 650, 10, "Leave by the stairs at once.")).bytes())
	got := placesAndTexts(found)
	if got != "Fire, page 1: Leave by the stairs at once." || found.Passages[0].Title != "Safety" {
		t.Errorf("%+v", found.Passages)
	}
}

func TestPagesOutlineAndRunningHeads(t *testing.T) {
	page := func(n int, body string) string {
		return lines(50, 770, 10, "Staff handbook") + body + lines(300, 30, 10, fmt.Sprint("Page ", n+10))
	}
	file := pdf{
		catalog: "/Outlines 3 0 R",
		extra: []string{
			"<</First 4 0 R>>", "<</Title(Taxis)/Dest[6 0 R/Fit]/First 5 0 R>>",
			"<</Title(At night)/A<</S/GoTo/D[8 0 R/XYZ 0 500 0]>>>>",
		},
		contents: []string{
			page(1, lines(50, 700, 20, "Expenses")+lines(50, 600, 10, "1 Taxis", "Rides are re-")),
			page(2, lines(50, 700, 10, "funded in full. Keep receipts.")+lines(50, 400, 10, "Book ahead.")),
			picture, page(4, lines(50, 700, 10, "Trains are cheaper.")),
		},
	}
	found := readFile(t, interpreter(t), file.bytes())
	want := "page 1: Expenses\n\n1 Taxis\nRides are refunded in full.\n" +
		"1 Taxis, page 2: Keep receipts.\n\nAt night\nBook ahead.\n" +
		"1 Taxis > At night, page 4: Trains are cheaper."
	if got := placesAndTexts(found); got != want || found.Passages[0].Title != "Expenses" ||
		!slices.Equal(found.Files[0].UnreadPages, []int{3}) {
		t.Errorf("%q, %+v", got, found)
	}
}

// The files in testdata were converted from source.markdown: by pandoc to DOCX, and from there by
// LibreOffice.
func TestFilesOfOtherPrograms(t *testing.T) {
	e := interpreter(t)
	for _, name := range []string{
		"source.markdown", "pandoc.docx", "libreoffice.docx", "libreoffice.pdf",
	} {
		from := []string{filepath.Join("testdata", name)}
		found, err := extract.ReadWith(t.Context(), from, extract.Options{PDF: e.read})
		if err != nil {
			t.Fatal(err)
		}
		text := placesAndTexts(found)
		for _, want := range []string{
			" 38 cents", "10^3", "Before tax.", "2. Wait for approval", "Country12 | 112 |\n",
			"Norway | 190 | 75", "帰着後一週間以内に経理部へ提出してください。宿泊費の上限は地域によって異なります",
		} {
			if !strings.Contains(text, want) || strings.Contains(text, "30 38") {
				t.Errorf("%s lacks %q: %s", name, want, text)
			}
		}
		for _, p := range found.Passages {
			if strings.Contains(p.Text, "Norway") &&
				!strings.HasPrefix(p.Text, "Country | Hotel | Meals\n") {
				t.Errorf("%s: %q", name, p)
			}
		}
	}
}

// inflating returns a file whose page unpacks to that many MiB.
func inflating(mebibytes int) []byte {
	var packed bytes.Buffer
	w, _ := zlib.NewWriterLevel(&packed, zlib.BestSpeed)
	_, _ = w.Write([]byte(lines(50, 500, 10, "Text.")))
	for range mebibytes {
		_, _ = w.Write(make([]byte, 1<<20))
	}
	_ = w.Close()
	return onePage(stream("/Filter/FlateDecode", packed.String())).bytes()
}

func TestBadFilesAreNamedAndTheNextIsRead(t *testing.T) {
	e := interpreter(t)
	good := onePage(lines(50, 500, 10, "Text.")).bytes()
	key := "<" + strings.Repeat("00", 32) + ">"
	for name, c := range map[string]struct {
		raw  []byte
		code string
	}{
		"scan":           {onePage(picture).bytes(), extract.CodeScanned},
		"scan with text": {onePage(picture + lines(300, 30, 10, "17")).bytes(), extract.CodeScanned},
		"blank":          {onePage("").bytes(), extract.CodeEmpty},
		"empty":          {nil, extract.CodeDamaged},
		"cut":            {good[:60], extract.CodeDamaged},
		"password": {pdf{
			trailer: "/Encrypt 3 0 R/ID[<00><00>]", contents: []string{""},
			extra: []string{"<</Filter/Standard/V 1/R 2/P -4/O" + key + "/U" + key + ">>"},
		}.bytes(), extract.CodeEncrypted},
	} {
		if found := readFile(t, e, c.raw); len(found.Unread) != 1 || found.Unread[0].Code != c.code {
			t.Errorf("%s: %+v", name, found)
		}
	}
	e.pageTimeout = time.Millisecond
	_, err := e.read(t.Context(), inflating(24))
	if s, ok := errors.AsType[*extract.SkipError](err); !ok || s.Code != extract.CodeTooLarge {
		t.Errorf("a page that takes too long: %v", err)
	}
	e.pageTimeout = fileTimeout
	if got := placesAndTexts(readFile(t, e, good)); got != "page 1: Text." {
		t.Errorf("%q", got)
	}
}

func TestCompiledEngineBoundsMemoryAndOutlines(t *testing.T) {
	slowtest.Only(t)
	dir := t.TempDir()
	cyclic := pdf{
		catalog: "/Outlines 3 0 R", contents: []string{lines(50, 500, 10, "Other text.")},
		extra: []string{"<</First 4 0 R>>", "<</Title(A)/First 4 0 R/Next 5 0 R>>", "<</Next 4 0 R>>"},
	}
	for name, raw := range map[string][]byte{
		"a.pdf": inflating(300), "b.pdf": inflating(1), "c.pdf": cyclic.bytes(),
	} {
		if err := os.WriteFile(filepath.Join(dir, name), raw, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	found, err := Read(t.Context(), []string{dir}, extract.Options{})
	if err != nil || found.Documents != 2 || !strings.Contains(found.Unread[0].Reason, "256 MiB") {
		t.Errorf("%+v, %v", found, err)
	}
}

// FuzzLayout places glyphs by pairs of bytes: a character, and a move.
func FuzzLayout(f *testing.F) {
	f.Add("a\x00b\x01-\x00c\x02d\x031\x04.\x05e\x06f\x07g\x081\x09")
	f.Add("a\x001\x03b\x022\x03c\x023\x03d\x07e\x024\x03")
	f.Fuzz(func(t *testing.T, input string) {
		pages := []page{{bookmarks: []bookmark{{level: 1, title: "a"}}[:len(input)%2]}}
		var glyphs []glyph
		at := glyph{font: font{y: 700, size: 10, cos: 1}}
		for i := 0; i+1 < len(input); i += 2 {
			move := input[i+1] % 10
			at.r, at.space, at.lineEnd, at.struck = rune(input[i]), move == 1, move == 2, move == 9
			at.left = []float64{at.right, at.right + 3, 0, at.right + 40}[move%4]
			at.y += []float64{0, 0, -12, 0, 4, -4, -40, 0, 0, 0}[move]
			at.size, at.right = []float64{10, 10, 10, 10, 7, 7, 10, 10, 20, 10}[move], at.left+5
			if glyphs = append(glyphs, at); move == 7 || i+3 >= len(input) {
				pages[len(pages)-1].lines, glyphs, at.y = linesOf(glyphs), nil, 700
				pages = append(pages, page{})
			}
		}
		page := 1
		for _, b := range layOut("", pages).Blocks {
			if b.Page < page || b.Page > len(pages) {
				t.Errorf("%+v after page %d", b, page)
			}
			page = b.Page
		}
	})
}
