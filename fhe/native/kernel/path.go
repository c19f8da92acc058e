package kernel

import (
	"errors"
	"fmt"
	"os"
	"strings"
)

// Path is an implementation of the kernels, named after the instructions that it uses.
type Path string

// The paths, fastest first. NEON runs on arm64, and those before it on amd64.
const (
	IFMA     Path = "ifma"
	AVX2     Path = "avx2"
	NEON     Path = "neon"
	Portable Path = "portable"
)

// PathVariable is the environment variable that masks the processor's features: it names the
// fastest path that may be taken.
const PathVariable = "CERBERUS_CPU"

// ErrPath is returned for a path that does not exist or that this processor does not have.
var ErrPath = errors.New("unknown or unsupported kernel path")

// Paths lists the paths that this processor has, fastest first.
func Paths() []Path {
	return append(vectorPaths(), Portable)
}

// Detect returns the fastest path that this processor has and that [PathVariable] allows. It
// returns [ErrPath] if the variable names none.
func Detect() (Path, error) {
	name := os.Getenv(PathVariable)
	if name == "" {
		return Paths()[0], nil
	}
	allowed := false
	for _, p := range []Path{IFMA, AVX2, NEON, Portable} {
		allowed = allowed || string(p) == name
		if allowed && p.Check() == nil {
			return p, nil
		}
	}
	return "", fmt.Errorf("%w: %s=%.20q is not one of %s, %s, %s, %s", ErrPath, PathVariable, name,
		IFMA, AVX2, NEON, Portable)
}

// Check returns [ErrPath] unless this processor has the path.
func (p Path) Check() error {
	var names []string
	for _, have := range Paths() {
		if p == have {
			return nil
		}
		names = append(names, string(have))
	}
	return fmt.Errorf("%w: %.20q is not one of %s", ErrPath, string(p), strings.Join(names, ", "))
}
