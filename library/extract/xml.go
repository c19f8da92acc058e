package extract

import (
	"archive/zip"
	"bufio"
	"encoding/xml"
	"errors"
	"io"
	"slices"
	"strings"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

const (
	// inflatedBytesMax bounds the parts of an archive that are read, together.
	inflatedBytesMax = 64 << 20
	// tokenBytesMax bounds one tag or text of XML.
	tokenBytesMax = 4 << 20
)

var (
	errInflates = skip(CodeTooLarge, "its text unpacks to more than %d MiB: divide it",
		inflatedBytesMax>>20)
	errDamaged = skip(CodeDamaged, "it is damaged, or not a Word document: save it again as DOCX")
)

// element is an XML element without namespaces. Its methods accept nil, for an absent element.
type element struct {
	name       string
	attributes [][2]string
	text       []byte
	children   []*element
}

// child returns the first descendant along a path of names.
func (e *element) child(path ...string) *element {
	for _, name := range path {
		i := slices.IndexFunc(e.all(), func(c *element) bool { return c.name == name })
		if i < 0 {
			return nil
		}
		e = e.children[i]
	}
	return e
}

func (e *element) all() []*element {
	if e == nil {
		return nil
	}
	return e.children
}

func (e *element) attribute(name string) string {
	if e != nil {
		for _, a := range e.attributes {
			if a[0] == name {
				return a[1]
			}
		}
	}
	return ""
}

// value returns the attribute "val" of a descendant.
func (e *element) value(path ...string) string { return e.child(path...).attribute("val") }

// archive reads the XML parts of a ZIP file within one budget of bytes and elements.
type archive struct {
	zip             *zip.Reader
	bytes, elements uint64
}

// part returns the root of a part, or nil if the archive has none of that name.
func (a *archive) part(name string) (*element, error) {
	i := slices.IndexFunc(a.zip.File, func(f *zip.File) bool {
		return strings.EqualFold(strings.ReplaceAll(f.Name, `\`, "/"), name)
	})
	if i < 0 {
		return nil, nil //nolint:nilnil // most parts are optional
	}
	// Package zip fails if a part is longer than it declares.
	f := a.zip.File[i]
	if a.bytes += min(f.UncompressedSize64, inflatedBytesMax+1); a.bytes > inflatedBytesMax {
		return nil, errInflates
	}
	r, err := f.Open()
	if err != nil {
		return nil, errDamaged
	}
	defer func() { _ = r.Close() }()
	return a.parse(transform.NewReader(r, unicode.BOMOverride(transform.Nop)))
}

func (a *archive) parse(r io.Reader) (*element, error) {
	limited := &io.LimitedReader{R: r}
	d := xml.NewDecoder(bufio.NewReader(limited))
	d.CharsetReader = func(_ string, r io.Reader) (io.Reader, error) { return r, nil } // see part
	open := []*element{{}}
	for a.elements <= nodesMax && len(open) <= depthMax {
		limited.N = tokenBytesMax
		token, err := d.Token()
		switch {
		case limited.N == 0:
			return nil, errTooLarge
		case errors.Is(err, io.EOF) && len(open[0].children) == 1:
			return open[0].children[0], nil
		case err != nil:
			return nil, errDamaged
		}
		switch top := open[len(open)-1]; t := token.(type) {
		case xml.StartElement:
			e := &element{name: t.Name.Local}
			for _, attribute := range t.Attr {
				if !strings.HasPrefix(attribute.Name.Local, "rsid") { // revision ids are many
					// Every paragraph may parse the value again, so it is bounded.
					value := cutTo(attribute.Value, 512)
					e.attributes = append(e.attributes, [2]string{attribute.Name.Local, value})
				}
			}
			a.elements += 1 + uint64(len(e.attributes))/2
			top.children, open = append(top.children, e), append(open, e)
		case xml.EndElement:
			open = open[:len(open)-1]
		case xml.CharData:
			top.text = append(top.text, t...)
		}
	}
	return nil, errTooLarge
}
