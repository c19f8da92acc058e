package toolchain

import (
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	brain "github.com/cerberus-host/cerberus/sdk-wasm/go"
)

// strangeCall describes standard library functions that behave differently in a Brain.
type strangeCall struct {
	imports string // what the import path matches
	names   string // what the function's name matches
	says    string
	// refused reports that a module that calls them is rejected. Otherwise they run, with misleading
	// results.
	refused bool
}

func strangeCalls() []strangeCall {
	return []strangeCall{
		{
			imports: `time`, names: `Now|Since|Until|After|AfterFunc|Tick|NewTimer|NewTicker|Sleep`,
			says: "a Brain has no clock: the time is fixed at one instant in 2022; pass the current " +
				"time in the request",
		},
		{
			imports: `math/rand|math/rand/v2`,
			names:   `U?[iI]nt.*|Float.*|Perm|Shuffle|N|NormFloat64|ExpFloat64|Read`,
			says:    "random numbers in a Brain are the same in every run",
		},
		{
			imports: `crypto/rand`, names: `.*`,
			says: "random numbers in a Brain are the same in every run, and are not secret",
		},
		{
			imports: `os`, names: `Getenv|LookupEnv|Environ|ExpandEnv|Args|Hostname`,
			says: "a Brain cannot read the machine's environment; pass public settings in the request",
		},
		{
			imports: `time`, names: `LoadLocation`, refused: true,
			says: "it opens files, even with time/tzdata; embed the zone's file with go:embed, and call " +
				"time.LoadLocationFromTZData",
		},
		{
			imports: `os|io/ioutil`, refused: true,
			names: `Open.*|Create.*|ReadFile|WriteFile|ReadDir|DirFS|L?[sS]tat|Mkdir.*|Remove.*|Rename|` +
				`CopyFS|Chdir|Getwd|TempFile|TempDir`,
			says: "a Brain has no file system; embed the file with go:embed, or store its numbers in the " +
				"model",
		},
		{
			imports: `net|net/http|os/exec`, refused: true,
			names: `Dial.*|Listen.*|Lookup.*|Resolve.*|Get|Head|Post.*|Client|DefaultClient|New.*Request.*|` +
				`Command.*|LookPath`,
			says: "a Brain cannot use the network or run other programs; the request is its only input",
		},
	}
}

// foundCall is a call site in the author's code.
type foundCall struct {
	text    string
	refused bool
}

// callsMax is the maximum number of call sites to report.
const callsMax = 5

// explain adds the offending calls to the error for a rejected module.
func explain(err error, calls []foundCall) error {
	if !errors.Is(err, abi.ErrModule) {
		return err
	}
	var places []string
	for _, c := range calls {
		if c.refused {
			places = append(places, c.text)
		}
	}
	if len(places) == 0 {
		return err
	}
	return fmt.Errorf("%s (%w)", strings.Join(places, "\n"), err)
}

// findCalls looks for strange calls in a Brain's package and in those of its module that it
// imports. Code that cannot be read is left to the compiler.
func findCalls(o BuildOptions) []foundCall {
	if o.Module != "" {
		return nil
	}
	dir, err := filepath.Abs(o.Dir)
	if err != nil {
		return nil
	}
	var out []foundCall
	root, module := moduleOf(dir)
	seen := map[string]bool{dir: true}
	for queue := []string{dir}; len(queue) > 0; queue = queue[1:] {
		files, err := filepath.Glob(filepath.Join(queue[0], "*.go"))
		if err != nil {
			continue
		}
		for _, file := range files {
			fset := token.NewFileSet()
			syntax, err := parser.ParseFile(fset, file, nil, parser.SkipObjectResolution)
			if err != nil || strings.HasSuffix(file, "_test.go") {
				continue
			}
			name, err := filepath.Rel(dir, file)
			if err != nil {
				name = file
			}
			out = append(out, callsOf(fset, syntax, filepath.ToSlash(name))...)
			for _, imported := range syntax.Imports {
				path, err := strconv.Unquote(imported.Path.Value)
				inside, ours := strings.CutPrefix(path, module+"/")
				next := filepath.Join(root, filepath.FromSlash(inside))
				if err == nil && ours && !strings.HasPrefix(path, brain.ModulePath) && !seen[next] {
					seen[next] = true
					queue = append(queue, next)
				}
			}
		}
	}
	return out[:min(len(out), callsMax)]
}

// moduleOf returns the directory and the path of the module that a directory belongs to.
func moduleOf(dir string) (root, module string) {
	for root = dir; ; root = filepath.Dir(root) {
		content, err := os.ReadFile(filepath.Join(root, "go.mod"))
		if err == nil {
			line := regexp.MustCompile(`(?m)^module\s+"?([^\s"]+)`).FindSubmatch(content)
			if line == nil {
				return root, ""
			}
			return root, string(line[1])
		}
		if root == filepath.Dir(root) {
			return dir, ""
		}
	}
}

// callsOf finds the strange calls of one file.
func callsOf(fset *token.FileSet, file *ast.File, name string) []foundCall {
	packages := make(map[string]string)
	for _, i := range file.Imports {
		imported, err := strconv.Unquote(i.Path.Value)
		if err != nil {
			continue
		}
		local := path.Base(strings.TrimSuffix(imported, "/v2"))
		if i.Name != nil {
			local = i.Name.Name
		}
		packages[local] = imported
	}
	var out []foundCall
	ast.Inspect(file, func(n ast.Node) bool {
		s, ok := n.(*ast.SelectorExpr)
		if !ok {
			return true
		}
		x, ok := s.X.(*ast.Ident)
		if !ok || packages[x.Name] == "" {
			return true
		}
		i := slices.IndexFunc(strangeCalls(), func(c strangeCall) bool {
			return whole(c.imports, packages[x.Name]) && whole(c.names, s.Sel.Name)
		})
		if i >= 0 {
			c := strangeCalls()[i]
			out = append(out, foundCall{refused: c.refused, text: fmt.Sprintf("%s:%d uses %s.%s: %s", name,
				fset.Position(s.Pos()).Line, x.Name, s.Sel.Name, c.says)})
		}
		return true
	})
	return out
}

// whole reports whether a pattern matches a text from its beginning to its end.
func whole(pattern, text string) bool {
	return regexp.MustCompile(`^(` + pattern + `)$`).MatchString(text)
}
