package client

import (
	"fmt"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
)

// A node that is not checked can put parts of the secret key into a score. If such a score reaches
// the node, it must open no question that was asked with a check. Unchecked questions therefore
// have their own key. A result under any other key is decrypted only after a proof or a rerun.

// uncheckedPrefix begins the names of the secret keys that may decrypt an unchecked result.
const uncheckedPrefix = "unchecked-"

// isUncheckedKey reports whether a key may decrypt an unchecked result. Disks may ignore case.
func isUncheckedKey(name string) bool {
	return strings.HasPrefix(strings.ToLower(name), uncheckedPrefix)
}

// separateKey keeps the checked and the unchecked questions to a public Brain under different keys.
func (b *Brain) separateKey() error {
	if b.attest.unchecked() {
		return b.useUncheckedKey()
	}

	if isUncheckedKey(b.keyName) {
		return fmt.Errorf("%w: key %s is reserved for questions with --attest=none or later: choose a "+
			"--key that does not begin with %q", ErrUsage, b.keyName, uncheckedPrefix)
	}
	if strings.HasPrefix(strings.ToLower(b.keyName), sealedPrefix) {
		return fmt.Errorf("%w: key %s is reserved for a sealed Brain: choose a --key that does not "+
			"begin with %q", ErrUsage, b.keyName, sealedPrefix)
	}
	return nil
}

func (b *Brain) useUncheckedKey() error {
	b.checkedKey = b.keyName
	if isUncheckedKey(b.keyName) {
		return nil
	}

	if most := abi.NameBytesMax - len(uncheckedPrefix); len(b.keyName) > most {
		return fmt.Errorf("%w: with --attest=%s, choose a --key of at most %d bytes", ErrUsage, b.attest,
			most)
	}

	b.keyName = uncheckedPrefix + b.keyName
	return nil
}

// reruns reports whether the client repeats the computation of a task. In an unchecked mode it does
// so for a task that was submitted under the checked key: see [Brain.underCheckedKey].
func (b *Brain) reruns() bool {
	return b.attest == AttestRerun || b.attest.unchecked() && !isUncheckedKey(b.keyName)
}

// underCheckedKey returns the Brain that resumes a task whose journal entry is not marked as
// unchecked. Under another key that would be a new task, with a second payment.
func (b *Brain) underCheckedKey() *Brain {
	// Earlier releases kept the keys for bootstrapping apart too, but marked no entries.
	if !b.attest.unchecked() || b.manifest.Bootstraps() {
		return b
	}

	resumed := *b
	resumed.keyName = b.checkedKey
	return &resumed
}
