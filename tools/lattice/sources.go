package main

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/constant"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/fhe/rns"
)

// sources reads what the packages do not export. It keeps its first error.
type sources struct {
	root  string
	files token.FileSet
	err   error
}

// parse returns the files of a package, without its tests.
func (s *sources) parse(dir string) []*ast.File {
	names, err := filepath.Glob(filepath.Join(s.root, dir, "*.go"))
	s.err = cmp.Or(s.err, err)

	var files []*ast.File
	for _, name := range names {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(&s.files, name, nil, parser.SkipObjectResolution)
		if err != nil {
			s.err = cmp.Or(s.err, err)
			continue
		}
		files = append(files, file)
	}
	return files
}

// constant returns the value of an integer constant that does not depend on another package.
func (s *sources) constant(dir, name string) uint64 {
	// Without the imports the check has errors, but it still evaluates such constants.
	config := types.Config{IgnoreFuncBodies: true, Error: func(error) {}}
	pkg, _ := config.Check(dir, &s.files, s.parse(dir), nil)

	if c, ok := pkg.Scope().Lookup(name).(*types.Const); ok {
		if value, exact := constant.Uint64Val(constant.ToInt(c.Val())); exact {
			return value
		}
	}
	s.err = cmp.Or(s.err, fmt.Errorf("%s has no integer constant %s; run this in the "+
		"repository's root, or update tools/lattice", dir, name))
	return 0
}

// primeSets returns all named CKKS sets. [rns.PrimeSetNames] omits some, so it tries every string
// in their package as a name.
func (s *sources) primeSets() []rns.PrimeSet {
	var sets []rns.PrimeSet
	seen := make(map[string]bool)
	for _, file := range s.parse("fhe/rns") {
		for node := range ast.Preorder(file) {
			literal, ok := node.(*ast.BasicLit)
			if !ok || literal.Kind != token.STRING {
				continue
			}

			name, _ := strconv.Unquote(literal.Value) // The parser has checked it.
			if set, err := rns.NamedPrimes(name); err == nil && !seen[name] {
				seen[name] = true
				sets = append(sets, set)
			}
		}
	}
	return sets
}
