package node

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/host/config"
	"github.com/cerberus-host/cerberus/raftstore"
)

func TestUnusableDirectoryNamesTheFix(t *testing.T) {
	for _, cause := range []error{fs.ErrPermission, raftstore.ErrLocked} {
		err := openError(config.Config{}, fmt.Errorf("open: %w", cause))
		if !errors.Is(err, cause) || !strings.Contains(err.Error(), "--data-dir") {
			t.Errorf("a folder that is not to be had: %v", err)
		}
	}
}
