package ingest

import (
	"archive/zip"
	"bytes"
	"cmp"
	"encoding/xml"
	"errors"
	"io"
	"path"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf16"
)

// An xlsx workbook (ECMA-376) is a ZIP archive of XML parts. The parts are streamed token by token,
// so memory grows with the cells that are kept and not with the size of the XML.

const (
	// WorkbookBytesMax bounds the XML that is unpacked from a workbook to read one table.
	WorkbookBytesMax = 128 << 20
	// inflationMax is a compression ratio far above that of real workbooks. A part that exceeds it
	// and has more than inflatedBytesMax bytes is not unpacked at all.
	inflationMax, inflatedBytesMax = 100, 16 << 20
	// partsMax bounds the files in the archive, and with them its sheets and relationships.
	partsMax = 4096
	// tokenBytesMax bounds an XML tag or text. A cell has at most 32,767 characters.
	tokenBytesMax = 1 << 20
	// stylesMax bounds the cell formats. Excel allows 65,490.
	stylesMax = 1 << 17

	zipMagic = "PK\x03\x04"
	// compoundMagic begins Office 97 files, and the container of encrypted newer ones.
	compoundMagic = "\xd0\xcf\x11\xe0"
)

var (
	// errEnough stops [workbook.scan] without an error.
	errEnough = errors.New("the rest of the part is not needed")
	// errLongToken is returned when a token exceeds tokenBytesMax.
	errLongToken = errors.New("an XML element is too long")
	// escaped matches UTF-16 units that XML cannot hold, such as _x000D_.
	escaped = regexp.MustCompile(`(_x[0-9A-Fa-f]{4}_)+`)
)

// IsWorkbook reports whether a file has the container of a workbook. [Open] reads it, or names its
// true format.
func IsWorkbook(raw []byte) bool {
	return bytes.HasPrefix(raw, []byte(zipMagic)) || bytes.HasPrefix(raw, []byte(compoundMagic))
}

// workbook holds the parts of an xlsx file that its sheets share.
type workbook struct {
	// parts has the archive's files by their names in lower case.
	parts map[string]*zip.File
	// budget is how many more bytes may be unpacked.
	budget  int64
	sheets  []sheet
	strings []string
	// formats has the number format of each cell style.
	formats []format
	// date1904 is set if dates count from 1904 and not from 1900.
	date1904 bool
	// stale is set if the file asks to be recalculated when it is opened.
	stale bool
	// outlines caches the sheets that have cells, for callers that read one table after another.
	outlines []Outline
}

// sheet is a worksheet and the part that holds it.
type sheet struct {
	name, part string
	hidden     bool
}

// relationship is a link from one part to another.
type relationship struct{ id, kind, part string }

func openWorkbook(raw []byte) (*workbook, error) {
	if bytes.HasPrefix(raw, []byte(compoundMagic)) {
		return nil, compoundError(raw)
	}
	// archive/zip allocates for every entry of the directory, whatever count the archive declares.
	if bytes.Count(raw, []byte("PK\x01\x02")) > partsMax {
		return nil, Coded(CodeTooLarge, inputError("the archive has more than %d files: save the "+
			"sheet as CSV", partsMax))
	}
	archive, err := zip.NewReader(bytes.NewReader(raw), int64(len(raw)))
	if err != nil {
		return nil, damagedBook(err)
	}
	b := &workbook{parts: make(map[string]*zip.File), budget: WorkbookBytesMax}
	for _, f := range archive.File {
		b.parts[strings.ToLower(strings.ReplaceAll(f.Name, `\`, "/"))] = f
	}
	root, err := b.relationships("")
	if err != nil {
		return nil, err
	}
	main := partOf(root, "officeDocument")
	if !strings.HasPrefix(path.Base(main), "workbook") || path.Ext(main) != ".xml" {
		return nil, Coded(CodeOldWorkbook, inputError("it is a ZIP archive but not an .xlsx workbook "+
			"(.ods, .xlsb, .numbers and .docx are not read): save the table as .xlsx or CSV"))
	}
	links, err := b.relationships(main)
	if err != nil {
		return nil, err
	}
	if err := b.readIndex(main, links); err != nil {
		return nil, err
	}
	if err := b.readFormats(partOf(links, "styles")); err != nil {
		return nil, err
	}
	if err := b.readStrings(partOf(links, "sharedStrings")); err != nil {
		return nil, err
	}
	return b, nil
}

// compoundError tells an encrypted workbook, by the UTF-16 name of its stream, from an old one.
func compoundError(raw []byte) error {
	stream := strings.Join(strings.Split("EncryptedPackage", ""), "\x00")
	if bytes.Contains(raw, []byte(stream)) {
		return Coded(CodeEncrypted, inputError("the workbook is encrypted: open it, and save a copy "+
			"without a password"))
	}
	return Coded(CodeOldWorkbook, inputError("it is an Office 97-2003 file, such as .xls: save the "+
		"table as .xlsx or CSV"))
}

func damagedBook(cause any) error {
	return Coded(CodeDamaged, inputError("the workbook is damaged (%.100v): open it in a spreadsheet "+
		"and save it again", cause))
}

func largeBook() error {
	return Coded(CodeTooLarge, inputError("the workbook unpacks to more than %d MiB: save the sheet "+
		"as CSV, or split it", WorkbookBytesMax>>20))
}

// relationships returns the links of a part, or those of the archive if the name is empty.
func (b *workbook) relationships(name string) (links []relationship, err error) {
	dir, base := path.Split(name)
	part := dir + "_rels/" + base + ".rels"
	if b.parts[part] == nil {
		return nil, nil
	}
	err = b.scan(part, true, func(e element) error {
		if e.end || e.name != "Relationship" {
			return nil
		}
		if len(links) == partsMax {
			return damagedBook("too many relationships")
		}
		target, absolute := strings.CutPrefix(strings.ToLower(e.attr("Target")), "/")
		if !absolute {
			target = path.Join(dir, target)
		}
		links = append(links, relationship{e.attr("Id"), path.Base(e.attr("Type")), target})
		return nil
	})
	return links, err
}

// partOf returns the target of the first link of a kind, or "".
func partOf(links []relationship, kind string) string {
	for _, l := range links {
		if l.kind == kind {
			return l.part
		}
	}
	return ""
}

// readIndex reads the workbook's settings and its list of worksheets. Chart sheets are left out.
func (b *workbook) readIndex(part string, links []relationship) error {
	worksheets := make(map[string]string)
	for _, l := range links {
		if l.kind == "worksheet" {
			worksheets[l.id] = l.part
		}
	}
	return b.scan(part, true, func(e element) error {
		switch {
		case e.end:
		case e.name == "workbookPr":
			b.date1904 = b.date1904 || e.is("date1904")
		case e.name == "calcPr":
			b.stale = e.is("fullCalcOnLoad")
		case e.name == "sheet" && worksheets[e.attr("id")] != "":
			b.sheets = append(b.sheets, sheet{
				name: unescape(e.attr("name")), part: worksheets[e.attr("id")],
				hidden: cmp.Or(e.attr("state"), "visible") != "visible",
			})
			delete(worksheets, e.attr("id"))
		}
		return nil
	})
}

// readFormats reads the number format of each cell style.
func (b *workbook) readFormats(part string) error {
	if part == "" {
		return nil
	}
	custom, section := make(map[string]format), ""
	return b.scan(part, true, func(e element) error {
		switch {
		case e.name == "numFmts" || e.name == "cellXfs":
			if section = e.name; e.end {
				section = ""
			}
		case e.end:
		case len(custom)+len(b.formats) > stylesMax:
			return damagedBook("too many cell formats")
		case e.name == "numFmt" && section == "numFmts":
			custom[e.attr("numFmtId")] = parseFormat(e.attr("formatCode"))
		case e.name == "xf" && section == "cellXfs":
			f, ok := custom[e.attr("numFmtId")]
			if !ok {
				f = builtinFormat(e.attr("numFmtId"))
			}
			b.formats = append(b.formats, f)
		}
		return nil
	})
}

// readStrings reads the texts that cells refer to by their index.
func (b *workbook) readStrings(part string) error {
	if part == "" {
		return nil
	}
	var text richText
	return b.scan(part, true, func(e element) error {
		if !e.end || e.name != "si" {
			text.add(e)
			return nil
		}
		if len(b.strings) == CellsMax {
			return manyCells()
		}
		b.strings = append(b.strings, text.take())
		return nil
	})
}

// richText joins the runs of a string. It leaves out the phonetic readings that Japanese Excel
// saves with every typed word.
type richText struct {
	text     []byte
	phonetic bool
}

func (r *richText) add(e element) {
	if e.name == "rPh" {
		r.phonetic = !e.end
	} else if e.name == "t" && e.end && !r.phonetic {
		r.text = append(r.text, e.text...)
	}
}

// take returns the string and begins the next.
func (r *richText) take() string {
	text := unescape(string(r.text))
	r.text = r.text[:0]
	return text
}

// unescape returns a string of a workbook in the form of a CSV cell.
func unescape(text string) string {
	if strings.Contains(text, "_x") {
		text = escaped.ReplaceAllStringFunc(text, func(codes string) string {
			var units []uint16
			for ; codes != ""; codes = codes[len("_x0000_"):] {
				n, _ := strconv.ParseUint(codes[2:6], 16, 16) // the pattern allows only hexadecimal digits
				units = append(units, uint16(n))
			}
			return string(utf16.Decode(units))
		})
	}
	return strings.TrimSpace(Normal(text))
}

// element is the start or the end of an XML element, without its namespace.
type element struct {
	name  string
	attrs []xml.Attr
	end   bool
	// text is the character data before an end. It is valid until the next element.
	text []byte
}

func (e element) attr(name string) string {
	for _, a := range e.attrs {
		if a.Name.Local == name {
			return a.Value
		}
	}
	return ""
}

// is reports whether a Boolean attribute is true.
func (e element) is(name string) bool { return e.attr(name) == "1" || e.attr(name) == "true" }

// scan calls visit for the elements of a part. If the whole part is needed, one that declares more
// than the budget is refused without unpacking it.
func (b *workbook) scan(name string, whole bool, visit func(element) error) error {
	part := b.parts[name]
	if part == nil {
		return damagedBook("it lacks " + strconv.Quote(name))
	}
	if size := part.UncompressedSize64; size > inflatedBytesMax &&
		size/inflationMax > part.CompressedSize64 {
		return Coded(CodeTooLarge, inputError("a part of the workbook unpacks to %d MiB, more than %d "+
			"times its size: save the sheet as CSV", size>>20, inflationMax))
	}
	if whole && part.UncompressedSize64 > uint64(max(b.budget, 0)) {
		return largeBook()
	}
	r, err := part.Open()
	if err != nil {
		return damagedBook(err)
	}
	err = scanXML(&boundedReader{r: r, budget: &b.budget}, withoutChoices(visit))
	if errors.Is(err, errEnough) {
		err = nil
	}
	if err = cmp.Or(err, r.Close()); err != nil && !errors.As(err, new(*InputError)) {
		return damagedBook(err)
	}
	return err
}

// withoutChoices skips the branches of mc:AlternateContent that need an extension (ECMA-376, part
// 3). The branch Fallback has the same content without it.
func withoutChoices(visit func(element) error) func(element) error {
	open := 0
	return func(e element) error {
		switch {
		case e.name == "Choice" && e.end:
			open--
		case e.name == "Choice":
			open++
		case open <= 0:
			return visit(e)
		}
		return nil
	}
}

func scanXML(r *boundedReader, visit func(element) error) error {
	decoder := xml.NewDecoder(r)
	var text []byte
	// RawToken keeps no stack of open elements, so nesting takes no memory.
	for depth := 0; ; r.token = 0 {
		token, err := decoder.RawToken()
		switch t := token.(type) {
		case xml.CharData:
			if text = append(text, t...); len(text) > tokenBytesMax {
				err = errLongToken
			}
		case xml.StartElement:
			depth, text = depth+1, text[:0]
			err = visit(element{name: t.Name.Local, attrs: t.Attr})
		case xml.EndElement:
			err = visit(element{name: t.Name.Local, end: true, text: text})
			depth, text = depth-1, text[:0]
		}
		switch {
		case errors.Is(err, io.EOF) && depth == 0:
			return nil
		case errors.Is(err, io.EOF):
			return io.ErrUnexpectedEOF
		case err != nil:
			return err
		}
	}
}

// boundedReader fails when the workbook's budget is used up or a token is too long.
type boundedReader struct {
	r      io.Reader
	budget *int64
	// token counts the bytes since the last token.
	token int
}

// Read implements io.Reader.
func (r *boundedReader) Read(p []byte) (int, error) {
	n, err := r.r.Read(p)
	*r.budget -= int64(n)
	r.token += n
	switch {
	case *r.budget < 0:
		return 0, largeBook()
	case r.token > tokenBytesMax:
		return 0, errLongToken
	}
	return n, err
}
