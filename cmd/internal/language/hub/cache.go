package hub

import (
	"context"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/rogpeppe/go-internal/lockedfile"

	"github.com/cerberus-host/cerberus/internal/atomicfile"
)

const (
	// recordVersion is the version of the format of a record.
	recordVersion = 1
	// recordBytesMax bounds a stored record.
	recordBytesMax = 1 << 20
)

// A cache is the directory of one model. It has a directory for each commit, and in "revisions" a
// record for each revision that was downloaded completely.
type cache string

// A record lists the files of a commit.
type record struct {
	Version int    `json:"version"`
	Commit  string `json:"commit"`
	Licence string `json:"licence"`
	Files   []file `json:"files"`
}

func (c cache) dir(commit string) string { return filepath.Join(string(c), commit) }

func (c cache) path(commit, name string) string {
	return filepath.Join(c.dir(commit), filepath.FromSlash(name))
}

func (c cache) recordPath(revision string) string {
	return filepath.Join(string(c), "revisions", strings.ReplaceAll(revision, "/", "+")+".json")
}

// lock waits until no other process downloads into the cache. The operating system releases the
// lock of a process that dies.
func (c cache) lock(ctx context.Context) (unlock func(), err error) {
	type result struct {
		unlock func()
		err    error
	}
	locked := make(chan result)
	go func() {
		unlock, err := lockedfile.MutexAt(filepath.Join(string(c), "lock")).Lock()
		select {
		case locked <- result{unlock, err}:
		case <-ctx.Done():
			if err == nil {
				unlock()
			}
		}
	}()
	select {
	case r := <-locked:
		return r.unlock, r.err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// load returns the record that pins a revision. A damaged record counts as none.
func (c cache) load(revision string) (record, bool) {
	in, err := os.Open(c.recordPath(revision))
	if err != nil {
		return record{}, false
	}
	defer in.Close() //nolint:errcheck // The file is only read.
	var r record
	err = json.NewDecoder(io.LimitReader(in, recordBytesMax)).Decode(&r)
	return r, err == nil && r.Version == recordVersion && isHex(r.Commit, commitDigits) &&
		r.Licence == cleanLicence(r.Licence) && len(r.Files) > 0 &&
		!slices.ContainsFunc(r.Files, func(f file) bool { return f.check() != nil })
}

// store pins a revision, and makes its commit available under the commit's own hash too.
func (c cache) store(revision string, r record) error {
	data, err := json.MarshalIndent(r, "", "\t")
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(c.recordPath(r.Commit)), 0o750); err != nil {
		return err
	}
	if err := atomicfile.Write(c.recordPath(r.Commit), data, 0o600); err != nil {
		return err
	}
	return atomicfile.Write(c.recordPath(revision), data, 0o600)
}
