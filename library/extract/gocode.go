package extract

import (
	"bytes"
	"fmt"
	"go/ast"
	"go/doc/comment"
	"go/format"
	"go/parser"
	"go/token"
	"path"
	"strings"

	"github.com/cerberus-host/cerberus/internal/ingest"
)

// readGo returns the documentation in a file of Go code, as "go doc" shows it: that of the package
// or command, and of everything exported that has some.
func readGo(raw []byte, name string) ([]*document, error) {
	text, err := ingest.Text(raw)
	if err != nil {
		return nil, err
	}
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, "", text, parser.ParseComments|parser.SkipObjectResolution)
	if err != nil {
		return nil, fmt.Errorf("read Go: %w", err)
	}
	c := code{name: file.Name.Name, files: files, generated: ast.IsGenerated(file)}
	if c.name == "main" {
		if !strings.Contains(text[:file.Package], "\n//go:build ignore") {
			c.add("command "+path.Base(path.Dir(name)), nil, file.Doc)
		}
		return c.found, nil
	}
	c.add("package "+c.name, nil, file.Doc)
	ast.FileExports(file)
	for _, declared := range file.Decls {
		switch d := declared.(type) {
		case *ast.FuncDecl:
			c.function(d)
		case *ast.GenDecl:
			c.group(d)
		}
	}
	return c.found, nil
}

// code collects the documentation of a file.
type code struct {
	name  string
	files *token.FileSet
	// generated tells that a program wrote the file.
	generated bool
	found     []*document
}

func (c *code) function(f *ast.FuncDecl) {
	name := f.Name.Name
	if f.Recv != nil && len(f.Recv.List) == 1 {
		of := f.Recv.List[0].Type
		if pointer, ok := of.(*ast.StarExpr); ok {
			of = pointer.X
		}
		switch generic := of.(type) {
		case *ast.IndexExpr:
			of = generic.X
		case *ast.IndexListExpr:
			of = generic.X
		}
		if receiver, ok := of.(*ast.Ident); ok {
			name = receiver.Name + "." + name
		}
	}
	text := f.Doc
	f.Doc, f.Body = nil, nil
	c.add(c.name+"."+name, f, text)
}

// group adds types, constants and variables: each if it has a text of its own, or all together.
func (c *code) group(d *ast.GenDecl) {
	if d.Tok == token.IMPORT || len(d.Specs) == 0 || c.generated && d.Tok != token.TYPE {
		return // tables of constants that a program made say nothing
	}
	if text := d.Doc; text != nil {
		d.Doc = nil
		c.add(c.name+"."+nameOf(d.Specs[0]), d, text)
		return
	}
	for _, spec := range d.Specs {
		one := &ast.GenDecl{Tok: d.Tok, Specs: []ast.Spec{spec}}
		var text *ast.CommentGroup
		switch s := spec.(type) {
		case *ast.TypeSpec:
			text, s.Doc = s.Doc, nil
		case *ast.ValueSpec:
			text, s.Doc = s.Doc, nil
		}
		c.add(c.name+"."+nameOf(spec), one, text)
	}
}

func nameOf(spec ast.Spec) string {
	switch s := spec.(type) {
	case *ast.TypeSpec:
		return s.Name.Name
	case *ast.ValueSpec:
		return s.Names[0].Name
	}
	return ""
}

// add adds a document with the declaration and its text.
func (c *code) add(title string, declared ast.Decl, text *ast.CommentGroup) {
	if text == nil {
		return
	}
	var parser comment.Parser
	printer := comment.Printer{HeadingLevel: 2}
	page := printer.HTML(parser.Parse(text.Text()))
	d, err := pageOf("", string(page), false)
	if err != nil || !d.hasText() {
		return
	}
	var source bytes.Buffer
	if declared != nil && format.Node(&source, c.files, declared) == nil {
		first := &d.sections[0]
		first.blocks = append([]block{{text: tidy(source.String())}}, first.blocks...)
	}
	d.title = title
	c.found = append(c.found, d)
}
