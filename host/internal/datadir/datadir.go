// Package datadir checks that the parts of a node's data directory belong together.
//
// A data directory has three parts that cannot be rebuilt: the key, the log and the blobs. A node
// that created a missing part anew would take another identity, found a second cluster, or forget
// its votes. The directories of the log and of the blobs therefore each hold a file "owner", which
// names the node's address and a random identifier of the data directory.
//
// A node calls [Prepare] before it opens any part, and [Label] when all are open and before it
// serves. While parts or labels are being created, the file "incomplete" exists and suspends the
// check, so that a crash never leaves a directory that is refused.
//
// Older releases wrote no labels. Their directories must have all parts and a log that lists the
// key as a member; they are labelled at the next start. The check does not detect a part that was
// replaced by an older copy of itself.
package datadir

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/internal/atomicfile"
	"github.com/cerberus-host/cerberus/raftstore"
)

// The names in a data directory.
const (
	keyFile  = "node.key"
	raftDir  = "raft"
	blobsDir = "blobs"
	// logFile and storeDir exist in every log and blob store, so an empty mount point is no part.
	logFile        = raftDir + "/raft.db"
	storeDir       = blobsDir + "/blobs"
	labelFile      = "owner"
	incompleteFile = "incomplete"
)

const (
	labelFormat   = "cerberus data 1\nnode %s\ndirectory %s\n"
	labelBytesMax = 256
)

// replaceAdvice is the way out if the key or the log is permanently lost.
const replaceAdvice = "If it is lost, keep this directory and start a new node with another " +
	"--data-dir: join it to the cluster with a new token, or restore a backup into it"

// ErrMismatch is returned for a data directory with a missing or foreign part.
var ErrMismatch = errors.New("the data directory is incomplete or mixed; nothing was changed")

// label is the content of a label file. The zero label stands for a missing file.
type label struct {
	node      abi.Address
	directory string
}

// Prepare creates a data directory, or checks an existing one. If it returns [ErrMismatch], it has
// written nothing.
func Prepare(dir string) error {
	if err := Check(dir); err != nil {
		return err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return fmt.Errorf("create data directory: %w", err)
	}
	if exists(dir, logFile) && exists(dir, storeDir) {
		return nil
	}
	return writeFile(dir, incompleteFile, "")
}

// Check returns [ErrMismatch] if a part of the directory is missing or belongs to another one. It
// accepts a directory that no node has used, which may hold a key. It writes nothing.
func Check(dir string) error {
	if exists(dir, incompleteFile) {
		return nil
	}
	used := func(name string) bool { return exists(dir, name) }
	if !slices.ContainsFunc([]string{
		logFile, storeDir, raftDir + "/" + labelFile, blobsDir + "/" + labelFile, "compiled", "receipts",
	}, used) {
		return nil
	}
	key, err := identity.LoadKey(filepath.Join(dir, keyFile))
	if errors.Is(err, fs.ErrNotExist) {
		return mismatch(dir, keyFile, "is missing. Put it back. "+replaceAdvice)
	}
	if err != nil {
		return err
	}
	if !exists(dir, logFile) {
		return mismatch(dir, raftDir, "is missing or has no raft.db. Put it back, or mount its "+
			"volume. "+replaceAdvice)
	}
	log, err := readLabel(dir, raftDir)
	if err != nil {
		return err
	}
	blobs, err := readLabel(dir, blobsDir)
	if err != nil {
		return err
	}
	if log == (label{}) && blobs == (label{}) {
		return checkUnlabelled(dir, key.Address())
	}
	return checkLabels(dir, key.Address(), log, blobs)
}

// checkLabels names the part that differs from the other two.
func checkLabels(dir string, self abi.Address, log, blobs label) error {
	const putBack = " Move it aside and put this node's own back. "
	switch {
	case log == blobs && log.node != self:
		return mismatch(dir, keyFile, fmt.Sprintf("is the key of node %s, but raft and blobs belong "+
			"to node %s.", self, log.node)+putBack+replaceAdvice)
	case log == (label{}) && blobs.node != self: // the directory of an older release
		return mismatch(dir, blobsDir, blobs.foreign(self)+putBack+blobsAdvice(dir, false))
	case log.node != self:
		return mismatch(dir, raftDir, log.foreign(self)+putBack+replaceAdvice)
	case !exists(dir, storeDir):
		return missingBlobs(dir, true)
	case blobs.node != self:
		return mismatch(dir, blobsDir, blobs.foreign(self)+putBack+blobsAdvice(dir, true))
	case log != blobs:
		return mismatch(dir, raftDir, "and blobs come from two data directories that used the same "+
			"key, so probably from two clusters. Move the foreign part aside and put the other back")
	}
	return nil
}

// foreign describes a part with this label in the directory of another node.
func (l label) foreign(self abi.Address) string {
	if l == (label{}) {
		return fmt.Sprintf("lacks the file %q, so it is not from this data directory.", labelFile)
	}
	return fmt.Sprintf("belongs to node %s, but this is node %s.", l.node, self)
}

// checkUnlabelled checks the directory of an older release.
func checkUnlabelled(dir string, self abi.Address) error {
	log, err := raftstore.Inspect(filepath.Join(dir, raftDir))
	if err != nil {
		return err
	}
	member := slices.ContainsFunc(log.Members, func(m raftstore.MemberStatus) bool {
		return m.Address == self
	})
	if !member && !log.Joining && len(log.Members) > 0 {
		return mismatch(dir, keyFile, fmt.Sprintf("is the key of node %s, which raft does not list as "+
			"a member: one of the two is another node's, or the cluster removed this node. Put the "+
			"right part back. ", self)+replaceAdvice)
	}
	// A first start that failed early leaves a log without commands and no blobs.
	if log.Used && !exists(dir, storeDir) {
		return missingBlobs(dir, false)
	}
	return nil
}

func missingBlobs(dir string, labelled bool) error {
	return mismatch(dir, blobsDir, "is missing or empty. Put it back, or mount its volume. "+
		blobsAdvice(dir, labelled))
}

// blobsAdvice is the way out if the blobs are permanently lost. Key and log remain usable.
func blobsAdvice(dir string, labelled bool) string {
	command := fmt.Sprintf("mkdir -p %q", filepath.Join(dir, storeDir))
	if labelled {
		command += fmt.Sprintf(" && cp %q %q", filepath.Join(dir, raftDir, labelFile),
			filepath.Join(dir, blobsDir))
	}
	return "If it is lost, run `" + command + "` as the node's user; the node then starts without " +
		"blobs, and `cerberus doctor` lists any that no other node has"
}

func mismatch(dir, part, text string) error {
	return fmt.Errorf("%w: %s %s", ErrMismatch, filepath.Join(dir, part), text)
}

// Label marks the parts of a prepared directory as belonging to the node and to each other, unless
// they are marked already. The caller has opened all parts and holds the log's lock.
func Label(dir string, self abi.Address) error {
	if !exists(dir, incompleteFile) {
		if exists(dir, raftDir+"/"+labelFile) {
			return nil
		}
		if err := writeFile(dir, incompleteFile, ""); err != nil {
			return err
		}
	}
	text := fmt.Sprintf(labelFormat, self, rand.Text())
	for _, part := range []string{raftDir, blobsDir} {
		if err := writeFile(filepath.Join(dir, part), labelFile, text); err != nil {
			return err
		}
	}
	if err := os.Remove(filepath.Join(dir, incompleteFile)); err != nil {
		return fmt.Errorf("label data directory: %w", err)
	}
	return atomicfile.SyncDir(dir)
}

// readLabel returns the label of a part, or the zero label if it has none.
func readLabel(dir, part string) (label, error) {
	f, err := os.Open(filepath.Join(dir, part, labelFile))
	if errors.Is(err, fs.ErrNotExist) {
		return label{}, nil
	}
	if err != nil {
		return label{}, fmt.Errorf("check data directory: %w", err)
	}
	data, err := io.ReadAll(io.LimitReader(f, labelBytesMax))
	if err := errors.Join(err, f.Close()); err != nil {
		return label{}, fmt.Errorf("check data directory: %w", err)
	}
	l, ok := parseLabel(string(data))
	if !ok {
		return label{}, mismatch(dir, filepath.Join(part, labelFile), "is corrupt or from a newer "+
			"release. It is identical in raft and blobs: copy the intact one over it")
	}
	return l, nil
}

func parseLabel(text string) (l label, ok bool) {
	var node string
	if _, err := fmt.Sscanf(text, labelFormat, &node, &l.directory); err != nil {
		return label{}, false
	}
	var err error
	l.node, err = abi.ParseAddress(node)
	return l, err == nil && text == fmt.Sprintf(labelFormat, node, l.directory)
}

// exists reports whether a name is in the directory. A name that cannot be examined counts as
// present, so that opening it reports the real cause.
func exists(dir, name string) bool {
	_, err := os.Stat(filepath.Join(dir, name))
	return err == nil || errors.Is(err, fs.ErrPermission)
}

// writeFile writes a file durably. It need not be atomic, because labels are written only while
// the directory is marked as incomplete.
func writeFile(dir, name, text string) error {
	f, err := os.OpenFile(filepath.Join(dir, name), os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return fmt.Errorf("label data directory: %w", err)
	}
	_, err = f.WriteString(text)
	if err := errors.Join(err, f.Sync(), f.Close()); err != nil {
		return fmt.Errorf("label data directory: %w", err)
	}
	return atomicfile.SyncDir(dir)
}
