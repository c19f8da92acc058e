package toolchain

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/author/sealing"
	"github.com/cerberus-host/cerberus/internal/atomicfile"
	"github.com/cerberus-host/cerberus/internal/recipe"
	"github.com/cerberus-host/cerberus/internal/recipe/fit"
	"github.com/cerberus-host/cerberus/internal/recipe/follow"
	"github.com/cerberus-host/cerberus/internal/recipe/pack"
)

const (
	// RecipeFile is the name of the recipe that a Brain's directory can have in place of code.
	RecipeFile = "recipe.txt"
	// ReportFile is the name of the report that an import writes. Its member "guest" names the guest
	// that the directory is built with.
	ReportFile = "report.json"
	// reportBytesMax bounds that file.
	reportBytesMax = 16 << 20
)

// hasRecipe reports whether a directory has a recipe, and no code.
func hasRecipe(dir string) (bool, error) {
	if dir == "" || !isFile(filepath.Join(dir, RecipeFile)) {
		return false, nil
	}
	if code, err := filepath.Glob(filepath.Join(dir, "*.go")); err != nil || len(code) > 0 {
		return false, fmt.Errorf("%w: %s has both %s and %s: remove one of them", ErrSource, dir,
			RecipeFile, filepath.Base(code[0]))
	}
	return true, nil
}

// packRecipe returns the module of a directory's recipe.
func packRecipe(o BuildOptions, m *abi.Manifest) (c code, err error) {
	text, err := readText(filepath.Join(o.Dir, RecipeFile), recipe.BytesMax)
	if err != nil {
		return c, fmt.Errorf("read recipe: %w", err)
	}
	r, err := recipe.Parse(string(text))
	if err == nil {
		err = fit.Check(r, m)
	}
	if err != nil {
		return c, fmt.Errorf("%s: %w", RecipeFile, err)
	}
	if !o.NewGuest {
		if c.guest, err = namedGuest(o.Dir); err != nil {
			return c, err
		}
	}
	current := pack.Current()
	c.module, c.guest, err = pack.Guest(cmp.Or(c.guest, current))
	if errors.Is(err, pack.ErrGuest) {
		return c, fmt.Errorf("%w, which %s names: build with the binary that created the directory, or "+
			"switch to the current guest with --new-guest", err, ReportFile)
	}
	if err != nil {
		return c, err
	}
	if c.guest == current { // it does what this program does
		c.known = follow.New(r.Text)
	} else if err := pack.CheckLines(c.guest, r); err != nil {
		return c, fmt.Errorf("%s: %w; switch to the current guest with --new-guest", RecipeFile, err)
	}
	c.module, err = pack.Put(c.module, r)
	return c, err
}

// report has the members of [ReportFile] that decide a build.
type report struct {
	Guest  string         `json:"guest"`
	Plans  []sealing.Kind `json:"plans"`
	Sealed struct {
		Garbled sealing.Garbling `json:"garbled"`
	} `json:"sealed"`
}

// readReport returns the report of a directory, which is empty if there is none.
func readReport(dir string) (r report, err error) {
	raw, err := readBounded(filepath.Join(dir, ReportFile), reportBytesMax)
	if err == nil {
		err = json.Unmarshal(raw, &r)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return r, fmt.Errorf("%w: read the guest's name in %s: %w", ErrSource, ReportFile, err)
	}
	return r, nil
}

// namedGuest returns the guest that the directory's report names; zero if there is no report, or
// none in it.
func namedGuest(dir string) (abi.Digest, error) {
	report, err := readReport(dir)
	if err != nil || report.Guest == "" {
		return abi.Digest{}, err
	}
	guest, err := abi.ParseDigest(report.Guest)
	if err != nil {
		return abi.Digest{}, fmt.Errorf("%w: guest in %s: %w", ErrSource, ReportFile, err)
	}
	return guest, nil
}

// nameGuest records the module's current guest in the directory's report. A directory without a
// report uses the current guest.
func nameGuest(dir string, guest abi.Digest) error {
	old, err := namedGuest(dir)
	if err != nil || old.Equal(guest) {
		return err
	}
	path := filepath.Join(dir, ReportFile)
	raw, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	text := string(raw)
	if !old.IsZero() {
		text = strings.ReplaceAll(text, old.String(), guest.String())
		return atomicfile.Write(path, []byte(text), fileMode)
	}
	before, after, ok := strings.Cut(text, "{")
	if !ok {
		return nil // null, which is no report
	}
	member := "{\n  \"guest\": \"" + guest.String() + "\""
	if strings.TrimSpace(after) != "}" {
		member += ","
	}
	return atomicfile.Write(path, []byte(before+member+after), fileMode)
}

// RecipeFacts describes a module's recipe.
type RecipeFacts struct {
	// Guest identifies the code that interprets the recipe. It is zero for unknown code, which may
	// ignore the recipe.
	Guest abi.Digest `json:"guest,omitzero"`
	// Lines is the recipe's number of lines, and Text its source.
	Lines int    `json:"lines"`
	Text  string `json:"text"`
}

// readRecipe returns the recipe of a module; nil if it has none.
func readRecipe(module []byte) *RecipeFacts {
	taken := pack.Take(module)
	if taken == nil {
		return nil
	}
	r := taken.Recipe
	return &RecipeFacts{
		Guest: taken.Guest, Lines: len(r.Encode) + len(r.Infer) + len(r.Decode), Text: r.Text(),
	}
}

// line describes the recipe.
func (f *RecipeFacts) line() string {
	if f.Guest.IsZero() {
		return fmt.Sprintf("%d lines; this program does not know the module's code, which need not "+
			"follow them", f.Lines)
	}
	return fmt.Sprintf("%d lines, followed by guest %s", f.Lines, f.Guest)
}
