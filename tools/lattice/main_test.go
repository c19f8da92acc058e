package main

import (
	"fmt"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/fhe/rns"
)

const root = "../.."

// The page has the estimator's result for each instance. A new or changed set thus fails this test
// until someone has run the estimator again.
func TestEveryInstanceHasAnEstimate(t *testing.T) {
	const page = "docs/security/checks.md"
	text, err := os.ReadFile(path.Join(root, page))
	if err != nil {
		t.Fatal(err)
	}
	instances, err := list(root)
	if err != nil {
		t.Fatal(err)
	}

	var names []string
	for _, i := range instances {
		names = append(names, i.Name)
		row := fmt.Sprintf("\n| %s | %d | %d | %d | ", i.Name, i.Dimension, i.Modulus.BitLen(), i.Claim)
		if !strings.Contains(string(text), row) {
			t.Errorf("%s lacks the row %q; run `make estimate-security`", page, row[1:])
		}
	}

	for _, name := range append(rns.PrimeSetNames(), "ckks-14r31", "ckks-14r31d") {
		set, err := rns.NamedPrimes(name)
		if err != nil {
			t.Fatal(err)
		}
		if secure := set.CheckSecurity() == nil; secure != slices.Contains(names, name) {
			t.Errorf("%s is secure: %t, but the list is %q", name, secure, names)
		}
	}
}

// LWE needs a uniform public matrix, so a new scheme is likely to call one of these samplers.
func TestNoOtherPackageSamplesMatrices(t *testing.T) {
	sampler := regexp.MustCompile(`rns\.ExpandUniform\(|keystream\.Uniform\(|ring\.New\w+Sampler\(`)
	known := []string{
		// The list has these.
		"fhe", "fhe/lattigo", "fhe/scan", "internal/language/mask",
		// These make inputs for tests and benchmarks, and protect nothing.
		"fhe/fhetest", "fhe/known", "fhe/lattigo/yardstick", "host/internal/challenge",
	}

	tree := os.DirFS(root)
	err := fs.WalkDir(tree, ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && slices.Contains([]string{".git", "bin", "node_modules"}, entry.Name()):
			return fs.SkipDir
		case path.Ext(name) != ".go" || strings.HasSuffix(name, "_test.go"):
			return nil
		}

		source, err := fs.ReadFile(tree, name)
		if sampler.Match(source) && !slices.Contains(known, path.Dir(name)) {
			t.Errorf("%s samples a matrix; add its parameters to tools/lattice", name)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}
