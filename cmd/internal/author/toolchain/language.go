package toolchain

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// Language is a programming language for Brains.
type Language string

// The languages with an SDK.
const (
	Go   Language = "go"
	Rust Language = "rust"
	C    Language = "c"
)

// Languages returns the supported languages.
func Languages() []Language { return []Language{Go, Rust, C} }

// MainFile returns the path of a template's code.
func (l Language) MainFile() string {
	return map[Language]string{Go: "main.go", Rust: "src/lib.rs", C: "main.c"}[l]
}

// ParseLanguage reads the name of a language. Its error wraps [ErrLanguage].
func ParseLanguage(name string) (Language, error) {
	for _, l := range Languages() {
		if strings.EqualFold(name, string(l)) {
			return l, nil
		}
	}
	return "", fmt.Errorf("%w for %.40q: use go, rust or c; for a module from another compiler, use "+
		"`cerberus brain build --module`", ErrLanguage, name)
}

// languageOf detects the language of the Brain in a directory. Go takes precedence.
func languageOf(dir string) Language {
	files, err := os.ReadDir(dir)
	if err != nil {
		return Go // whose build says what is wrong
	}
	found := Go
	for _, f := range files {
		switch name := f.Name(); {
		case name == "go.mod", filepath.Ext(name) == ".go":
			return Go
		case name == cargoFile:
			found = Rust
		case filepath.Ext(name) == ".c" && found == Go:
			found = C
		}
	}
	return found
}
