package main

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/brainsrc"
	"github.com/cerberus-host/cerberus/internal/recipe"
	"github.com/cerberus-host/cerberus/internal/recipe/fit"
)

// writeCase writes the manifest, the model and the first Program of the Brain in the directory
// brain to dir, in formats that earlier commits read too.
func writeCase(dir, brain string) error {
	read := func(name string) ([]byte, error) { return os.ReadFile(filepath.Join(brain, name)) }
	text, err := read("manifest.json")
	if err != nil {
		return err
	}
	source, err := brainsrc.Read(text, read)
	if err != nil {
		return err
	}
	program, err := firstProgram(read, source.Manifest)
	if err != nil {
		return err
	}
	manifest, err := json.Marshal(source.Manifest)
	if err != nil {
		return err
	}
	write := func(name string, data []byte) error {
		return os.WriteFile(filepath.Join(dir, name), data, 0o600)
	}
	return errors.Join(os.MkdirAll(dir, 0o700), write("manifest.json", manifest),
		write("model", source.Model), write("program", program))
}

// firstProgram returns the text of a Program, from the recipe of an imported Brain or from the
// golden file of a shipped one.
func firstProgram(read func(string) ([]byte, error), m *abi.Manifest) ([]byte, error) {
	text, err := read("recipe.txt")
	if errors.Is(err, fs.ErrNotExist) {
		golden, err := read("testdata/program.golden")
		_, first, _ := strings.Cut(string(golden), "\n")
		first, _, _ = strings.Cut(first, "# public arguments ")
		return []byte(strings.TrimSuffix(first, "\n")), err
	}
	if err != nil {
		return nil, err
	}
	r, err := recipe.Parse(string(text))
	if err != nil {
		return nil, err
	}
	program, err := fit.Program(r, m)
	if err != nil {
		return nil, err
	}
	return program.Text(), nil
}
