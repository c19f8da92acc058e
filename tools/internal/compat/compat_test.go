package compat_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/tools/internal/compat"
)

func TestExceptions(t *testing.T) {
	lines, err := compat.Exceptions([]byte("# It was\n# wrong.\nb\na\n\n# It is unused.\nc\n"))
	if err != nil || strings.Join(lines, " ") != "b a c" {
		t.Errorf("got %q, %v", lines, err)
	}
	for _, text := range []string{"a\n", "#\na\n", "# Why.\na\n\nb\n"} {
		if _, err := compat.Exceptions([]byte(text)); !errors.Is(err, compat.ErrExcept) {
			t.Errorf("%q: %v", text, err)
		}
	}
}

func TestPermit(t *testing.T) {
	forbidden, unused := compat.Permit([]string{"a.F", "a.G", "b.F", "b.Fn"},
		[]string{"a.*", "b.F", "c.*"})
	if strings.Join(forbidden, " ") != "b.Fn" || strings.Join(unused, " ") != "c.*" {
		t.Errorf("got forbidden %q and unused %q", forbidden, unused)
	}
}
