package replica

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"

	"github.com/cerberus-host/cerberus/abi"
)

// Small files of this package are text: a header line, lines of content, and a last line with the
// digest of all before it.
const (
	planFile  = "collection"
	scrubFile = "scrub"
	tempFile  = "replica.tmp"

	planHeader  = "cerberus collection 1"
	scrubHeader = "cerberus scrub 1"
	sumPrefix   = "sum "
)

// planMax bounds the blobs of one plan, and with them every file.
const planMax = 4096

const fileBytesMax = (planMax + 3) * 100

// writeFile replaces a file with a header and a digest on each line, durably.
func (s *Store) writeFile(name, header string, digests []abi.Digest) error {
	text := []byte(header + "\n")
	for _, d := range digests {
		text = fmt.Appendln(text, d)
	}
	text = fmt.Appendf(text, "%s%s\n", sumPrefix, abi.SumDigest(text))
	temp := filepath.Join(s.cfg.Dir, tempFile)
	if err := s.cfg.FS.Remove(temp); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	f, err := s.cfg.FS.Create(temp)
	if err != nil {
		return err
	}
	if _, err := f.WriteAt(text, 0); err != nil {
		return errors.Join(err, f.Close())
	}
	if err := f.Sync(); err != nil {
		return errors.Join(s.local.Fail("sync "+name, err), f.Close())
	}
	if err := f.Close(); err != nil {
		return err
	}
	if err := s.cfg.FS.Rename(temp, filepath.Join(s.cfg.Dir, name)); err != nil {
		return err
	}
	if err := s.cfg.FS.SyncDir(s.cfg.Dir); err != nil {
		return s.local.Fail("sync directory", err)
	}
	return nil
}

// readFile reads what writeFile wrote. A file that is missing or damaged has nothing in it:
// what it is for is found out again without it.
func (s *Store) readFile(name, header string) ([]abi.Digest, error) {
	f, err := s.cfg.FS.Open(filepath.Join(s.cfg.Dir, name))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	text, err := io.ReadAll(io.NewSectionReader(f, 0, fileBytesMax))
	if err := errors.Join(err, f.Close()); err != nil {
		return nil, err
	}
	return parseFile(text, header), nil
}

func parseFile(text []byte, header string) []abi.Digest {
	at := bytes.LastIndex(text, []byte(sumPrefix))
	if at < 0 || string(text[at:]) != fmt.Sprintf("%s%s\n", sumPrefix, abi.SumDigest(text[:at])) {
		return nil
	}
	lines := bytes.Split(bytes.TrimSuffix(text[:at], []byte("\n")), []byte("\n"))
	if string(lines[0]) != header {
		return nil
	}
	var digests []abi.Digest
	for _, line := range lines[1:] {
		d, err := abi.ParseDigest(string(line))
		if err != nil {
			return nil
		}
		digests = append(digests, d)
	}
	return digests
}

// removeFile deletes a file; one that is not there is no error.
func (s *Store) removeFile(name string) error {
	err := s.cfg.FS.Remove(filepath.Join(s.cfg.Dir, name))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}
