package journal

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strconv"

	"github.com/cerberus-host/cerberus/abi"
)

// A renewed key may open one answer to each of its blocks. An entry records that answer, but the
// storage of a shared journal can restore the entry from before the call, which no MAC would
// reveal. So the client's store has a digest of the answer too.
//
// The digest is filed under the entry's nonce, and not under its question. The storage can make
// further valid questions from the same ciphertexts by changing their number of rows.
//
// It must outlast the entry, because the storage can also delete the delivered rows and bring the
// entry back. It is removed only when the entry has expired, which depends on a day that the nonce
// covers. A stored key needs none of this, since it opens any number of answers.

const (
	// answersFolder has a directory for each [Entry.Day].
	answersFolder = "answers"
	// undatedFolder replaces that day for entries of earlier versions. They never expire, and no
	// further ones are made.
	undatedFolder = "undated"
	// sweptFile marks a day on which the expired digests were removed.
	sweptFile = "swept"

	// lifetimeDays is twice the time for which members repeat an answer.
	lifetimeDays = 14
	// graceDays lets a run finish that has resumed an entry just before its expiry.
	graceDays = 1

	answerLabel = "cerberus client journal answer v1"
)

func (j *Journal) today() int {
	const daySeconds = 24 * 60 * 60
	return int(j.env.Now().Unix() / daySeconds)
}

// guards reports whether the store keeps the digest of an entry's answer.
func (j *Journal) guards(e *Entry) bool { return j.IsShared() && !e.Key.IsZero() }

// HasExpired reports whether an entry must not be resumed, because the digest of its answer may
// have been removed.
func (j *Journal) HasExpired(e *Entry) bool {
	return j.guards(e) && e.Salt != nil && e.Day < j.today()-lifetimeDays
}

// ClaimAnswer reports whether an entry's key may open the answer with a digest. It may not if this
// store has claimed another one for the entry, in any process.
func (j *Journal) ClaimAnswer(e *Entry, answer abi.Digest) (bool, error) {
	if !j.guards(e) {
		return true, nil
	}

	day := undatedFolder
	if e.Salt != nil {
		day = strconv.Itoa(e.Day)
	}
	name := abi.LabelledDigest(answerLabel, e.Nonce)
	file := fmt.Sprintf("%s/%s/%x", answersFolder, day, name[:])

	createErr := j.env.Store.Create(file, answer[:])
	if createErr == nil {
		j.claimed.Store(true)
		return true, nil
	}

	first, err := j.env.Store.Read(file)
	switch {
	case err == nil:
		return bytes.Equal(first, answer[:]), nil
	case errors.Is(createErr, fs.ErrExist):
		return false, fmt.Errorf("read the digest of an earlier answer: %w", err)
	}

	// A job may have a read-only store, which protects it no better than a new one for each run.
	return true, nil
}

// sweepAnswers removes the digests of expired entries. It lists them at most once a day, and leaves
// any failure to the next day.
func (j *Journal) sweepAnswers() {
	store, today := j.env.Store, j.today()
	if store.Create(path.Join(answersFolder, strconv.Itoa(today), sweptFile), nil) != nil {
		return
	}

	var dirs []string
	files, _ := store.List(answersFolder)
	for _, file := range files {
		dir := path.Dir(file)
		day, err := strconv.Atoi(path.Base(dir))
		if err == nil && day < today-lifetimeDays-graceDays {
			_ = store.Remove(file)
			dirs = append(dirs, dir)
		}
	}

	for _, dir := range slices.Compact(dirs) {
		_ = store.Remove(dir)
	}
}
