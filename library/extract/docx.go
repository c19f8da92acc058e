package extract

import (
	"archive/zip"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"html"
	"path"
	"strconv"
	"strings"
	"unicode"
)

// word converts a Word document to HTML, as it reads with all tracked changes accepted. Comments,
// hidden text, running heads and the table of contents are left out.
type word struct {
	styles    map[string]formatting
	numbering numbering
	// notes holds the footnotes and endnotes that are not yet referred to, by kind and id.
	notes     map[string]*element
	noteCount int

	out    *strings.Builder
	report *File
	// pending holds the notes and text boxes that follow the current paragraph or table.
	pending []aside
	// frame is the drawing that is being written, and pictures holds the ids of the marked images.
	frame    frame
	pictures map[string]bool
	// flat is set in cells and notes, where a heading is only text.
	flat bool
	// titles and chapters count the paragraphs in the title's style and the headings of level 1.
	titles, chapters int
}

type aside struct {
	label   string
	content *element
}

// readDOCX reads a Word document.
func readDOCX(in *input) (*document, error) {
	if bytes.HasPrefix(in.raw, []byte("\xd0\xcf\x11\xe0")) {
		if bytes.Contains(in.raw, []byte("E\x00n\x00c\x00r\x00y\x00p\x00t\x00")) {
			return nil, skip(CodeEncrypted, "it is encrypted: save a copy without a password")
		}
		return nil, unsupported(".doc")
	}
	z, err := zip.NewReader(bytes.NewReader(in.raw), int64(len(in.raw)))
	if err != nil && !errors.Is(err, zip.ErrInsecurePath) {
		return nil, errDamaged
	}
	parts, err := wordParts(&archive{zip: z})
	if err != nil {
		return nil, err
	}
	if parts["officeDocument"].child("body") == nil {
		return nil, errDamaged
	}
	w := &word{
		styles: stylesOf(parts["styles"]), numbering: numberingOf(parts["numbering"]),
		notes: map[string]*element{}, out: &strings.Builder{}, report: &in.report,
		pictures: map[string]bool{},
	}
	for _, kind := range []string{"footnote", "endnote"} {
		for _, note := range parts[kind+"s"].all() {
			w.notes[kind+"Reference"+note.attribute("id")] = note
		}
	}
	w.blocks(parts["officeDocument"]) // Some generators write several bodies.
	if w.out.Len() > 2*FileBytesMax {
		return nil, errTooLarge
	}
	// Word splits text into runs at will, also within an exponent.
	text := strings.NewReplacer("</sup><sup>", "", "</sub><sub>", "").Replace(w.out.String())
	if w.titles == 0 && w.chapters == 1 {
		text = strings.NewReplacer("<h2>", "<h1>", "</h2>", "</h1>").Replace(text)
	}
	d, err := (&page{doc: &document{keepsHeadings: true}}).read(text)
	if err == nil {
		d.keepHeading(nil)
	}
	return d, err
}

// wordParts returns the parts that hold text, by the type of their relationship.
func wordParts(a *archive) (map[string]*element, error) {
	parts := map[string]*element{}
	source := "/"
	for _, kinds := range [][]string{
		{"officeDocument"}, {"styles", "numbering", "footnotes", "endnotes"},
	} {
		dir, base := path.Split(source)
		relationships, err := a.part(path.Join(dir, "_rels", base+".rels")[1:])
		if err != nil {
			return nil, err
		}
		targets := map[string]string{}
		for _, r := range relationships.all() {
			targets[path.Base(r.attribute("Type"))] = r.attribute("Target")
		}
		for _, kind := range kinds {
			if source = targets[kind]; !path.IsAbs(source) {
				source = path.Join(dir, source)
			}
			if targets[kind] == "" {
				continue
			}
			if parts[kind], err = a.part(source[1:]); err != nil {
				return nil, err
			}
		}
	}
	return parts, nil
}

// blocks writes the paragraphs and tables in an element.
func (w *word) blocks(parent *element) {
	for _, e := range parent.all() {
		switch {
		case w.out.Len() > 2*FileBytesMax, isOmitted(e):
		case e.name == "p":
			w.paragraph(e)
		case e.name == "tbl":
			w.table(e)
		case e.name == "altChunk":
			w.out.WriteString("<p>" + w.unread("embedded document") + "</p>")
		default:
			w.blocks(e)
		}
		if !w.flat {
			w.flat = true
			for i := 0; i < len(w.pending); i++ { //nolint:intrange // a text box may have notes
				w.writeAside(w.pending[i])
			}
			w.pending, w.flat = nil, false
		}
	}
}

func (w *word) writeAside(a aside) {
	text := w.capture(func() { w.blocks(a.content) })
	w.out.WriteString("<p>" + a.label + strings.TrimPrefix(text, "<p>"))
}

// capture returns the HTML that write produces.
func (w *word) capture(write func()) string {
	outer := w.out
	w.out = &strings.Builder{}
	write()
	text := w.out.String()
	w.out = outer
	return text
}

// isOmitted reports whether an element is deleted, a duplicate, or not part of the text.
func isOmitted(e *element) bool {
	switch e.name {
	case "del", "moveFrom", "Fallback", "rt", "pPr", "rPr", "sdtPr":
		return true
	case "tr":
		return e.child("trPr", "del") != nil
	case "sdt":
		return e.child("sdtPr", "showingPlcHdr") != nil ||
			e.value("sdtPr", "docPartObj", "docPartGallery") == "Table of Contents"
	}
	return false
}

func (w *word) paragraph(p *element) {
	f := formatOf(p.child("pPr"), nil).over(w.styles[p.value("pPr", "pStyle")])
	if strings.HasPrefix(f.name, "toc ") {
		return
	}
	var marker string
	if mark := p.child("pPr", "rPr"); mark.child("del") == nil && mark.child("moveFrom") == nil {
		// Word also counts a paragraph that is empty or struck through.
		marker = html.EscapeString(w.numbering.next(f.list, f.listLevel))
	}
	text := w.capture(func() { w.inline(p, f) })
	if strings.TrimSpace(text) == "" {
		return
	}
	switch level := f.headingLevel(); {
	case f.name == "title" && !w.flat && w.titles == 0:
		w.titles++
		fmt.Fprintf(w.out, "<h1>%s</h1>", text)
	case level > 0 && !w.flat:
		if level == 1 {
			w.chapters++
		}
		fmt.Fprintf(w.out, "<h%d>%s%s</h%[1]d>", min(level+1, 6), marker, text)
	case marker != "":
		w.out.WriteString("<br>" + marker + text)
	default:
		w.out.WriteString("<p>" + text + "</p>")
	}
}

// inline writes the content of a paragraph or a run.
func (w *word) inline(parent *element, f formatting) {
	for _, e := range parent.all() {
		if isOmitted(e) {
			continue
		}
		switch e.name {
		case "r":
			w.run(e, f)
		case "t":
			w.symbols(f.font, string(e.text))
		case "tab", "ptab":
			w.out.WriteString(" ")
		case "br", "cr":
			w.out.WriteString("<br>")
		case "noBreakHyphen":
			w.out.WriteString("-")
		case "sym":
			code, _ := strconv.ParseUint(e.attribute("char"), 16, 16) // An invalid code is unknown.
			w.symbols(e.attribute("font"), string(rune(symbolArea|code&0xff)))
		case "ffData":
			w.out.WriteString(html.EscapeString(formValue(e)))
		case "inline", "anchor", "object", "shape", "rect":
			w.drawing(e, f)
		case "blip", "imagedata":
			w.picture(e, f)
		case "chart":
			w.out.WriteString(w.unread("chart"))
		case "relIds":
			w.out.WriteString(w.unread("diagram"))
		case "control":
			w.out.WriteString(w.unread("form field"))
		case "OLEObject":
			w.out.WriteString(w.unread("embedded object"))
		case "footnoteReference", "endnoteReference":
			w.reference(e.name + e.attribute("id"))
		case "txbxContent":
			w.pending = append(w.pending, aside{content: e})
		case "sSup", "sSub", "sSubSup", "f", "rad", "d", "nary":
			w.formula(e, f)
		default:
			w.inline(e, f)
		}
	}
}

func (w *word) run(r *element, paragraph formatting) {
	f := formatOf(nil, r.child("rPr")).over(w.styles[r.value("rPr", "rStyle")]).over(paragraph)
	if isOn(f.hidden) || isOn(f.struck) || isOn(f.doubleStruck) {
		return
	}
	tag := map[string]string{"superscript": "sup", "subscript": "sub"}[f.align]
	if tag == "" || r.child("t") == nil {
		w.inline(r, f)
		return
	}
	w.out.WriteString("<" + tag + ">")
	w.inline(r, f)
	w.out.WriteString("</" + tag + ">")
}

// symbols writes a text in a font whose codes may stand for other characters.
func (w *word) symbols(font, text string) {
	w.out.WriteString(html.EscapeString(strings.Map(func(r rune) rune {
		shown := Symbol(font, r)
		if shown == unicode.ReplacementChar {
			w.report.UnreadCharacters++
		}
		return shown
	}, text)))
}

// unread counts a part that cannot be read, and returns the remark for its place.
func (w *word) unread(kind string) string {
	w.report.UnreadParts++
	return " [" + kind + " not read] "
}

// formValue returns the state of a check box or the chosen entry of a list. The value of a text
// field is in the runs that follow it.
func formValue(field *element) string {
	if box := field.child("checkBox"); box != nil {
		if isOn(cmp.Or(toggle(box.child("checked")), toggle(box.child("default")))) {
			return "☒"
		}
		return "☐"
	}
	list := field.child("ddList")
	entries := within(list, "listEntry")
	if at := smallNumber(cmp.Or(list.value("result"), list.value("default"))); at < len(entries) {
		return entries[at].attribute("val")
	}
	return ""
}

// reference writes the number of a note, whose text follows the paragraph.
func (w *word) reference(key string) {
	if note := w.notes[key]; note != nil {
		delete(w.notes, key)
		w.noteCount++
		label := fmt.Sprintf("[%d]", w.noteCount)
		w.out.WriteString(label)
		w.pending = append(w.pending, aside{label + " ", note})
	}
}

// formula writes an element of an equation in linear form.
func (w *word) formula(e *element, f formatting) {
	operand := func(prefix, name string) {
		if text := w.capture(func() { w.inline(e.child(name), f) }); text != "" {
			w.out.WriteString(prefix + grouped(text))
		}
	}
	switch e.name {
	case "f":
		operand("", "num")
		operand("/", "den")
	case "rad":
		operand("^", "deg")
		operand("√", "e")
	case "d":
		w.out.WriteString(html.EscapeString(cmp.Or(e.value("dPr", "begChr"), "(")))
		w.inline(e, f)
		w.out.WriteString(html.EscapeString(cmp.Or(e.value("dPr", "endChr"), ")")))
	case "nary":
		w.out.WriteString(html.EscapeString(cmp.Or(e.value("naryPr", "chr"), "∫")))
		operand("_", "sub")
		operand("^", "sup")
		operand(" ", "e")
	default:
		w.inline(e.child("e"), f)
		operand("_", "sub")
		operand("^", "sup")
	}
}

// within returns the elements of that name in parent, looking through content controls.
func within(parent *element, name string) []*element {
	var list []*element
	for _, e := range parent.all() {
		switch {
		case e.name == name && !isOmitted(e):
			list = append(list, e)
		case e.name == "sdt", e.name == "sdtContent", e.name == "customXml":
			list = append(list, within(e, name)...)
		}
	}
	return list
}

// wordCell is a cell of a table with its spans.
type wordCell struct {
	content       *element
	columns, rows int
}

func (w *word) table(t *element) {
	rows := within(t, "tr")
	cells, above := make([][]*wordCell, len(rows)), map[int]*wordCell{}
	for i, row := range rows {
		column := smallNumber(row.value("trPr", "gridBefore"))
		if column > 0 {
			cells[i] = append(cells[i], &wordCell{columns: column, rows: 1})
		}
		for _, tc := range within(row, "tc") {
			c := &wordCell{tc, max(1, smallNumber(tc.value("tcPr", "gridSpan"))), 1}
			merge := tc.child("tcPr", "vMerge")
			if merge != nil && merge.attribute("val") != "restart" && above[column] != nil {
				above[column].rows++
			} else {
				cells[i], above[column] = append(cells[i], c), c
			}
			column += c.columns
		}
	}
	flat := w.flat
	w.out.WriteString("<table>")
	for i, row := range rows {
		tag := "td"
		if isOn(toggle(row.child("trPr", "tblHeader"))) {
			tag = "th"
		}
		w.out.WriteString("<tr>")
		for _, c := range cells[i] {
			w.flat = flat || len(above) > 1
			fmt.Fprintf(w.out, "<%s colspan=%d rowspan=%d>", tag, c.columns, c.rows)
			w.blocks(c.content)
		}
	}
	w.out.WriteString("</table>")
	w.flat = flat
}
