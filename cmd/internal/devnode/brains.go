package devnode

import (
	"errors"
	"os"

	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/plugins"
)

// ReadBrains returns the Brains of a directory, or those that ship if dir is empty.
func ReadBrains(dir string, mayBeEmpty bool) ([]plugins.Brain, error) {
	if dir == "" {
		return plugins.Shipped()
	}

	list, err := plugins.Read(dir)
	if !errors.Is(err, plugins.ErrNone) {
		return list, err
	}
	if info, err := os.Stat(dir); mayBeEmpty && err == nil && info.IsDir() {
		return nil, nil
	}
	return nil, usage.Errorf("%w: create one with `cerberus brain build`, or omit "+
		"--brains to use the shipped Brains", err)
}
