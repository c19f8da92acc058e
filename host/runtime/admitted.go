package runtime

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/admit"
	"github.com/cerberus-host/cerberus/host/admit/meter"
)

// Names of the files in the directory of one admitted module.
const (
	admittedCodeName  = "code"
	admittedFactsName = "facts.json"
)

// admittedFacts are what package admit says of a module beside its manifest and its code.
type admittedFacts struct {
	Initializes, Restorable bool
	Globals                 []meter.Global
	Facts                   admit.Facts
	// CodeKey names the directory of the compiled code.
	CodeKey abi.Digest
}

// admit checks a module file, or reads what an earlier check of it gave; kept tells which.
func (r *Runtime) admit(file []byte) (m *admit.Module, kept bool, err error) {
	if r.config.CacheDir != "" {
		digest := abi.SumDigest(file)
		place := admittedDir(r.config.CacheDir, digest, admit.Rules())
		if place.intact() {
			if m := place.admitted(file, digest); m != nil {
				return m, true, nil
			}
		}
	}
	m, err = admit.Admit(file)
	return m, false, err
}

// keep writes what the check of a module gave beside the compiled code, under the same kind of
// seal: the next process loads both in less time than the check takes. A directory that cannot be
// used costs time alone.
func (r *Runtime) keep(m *admit.Module, codeKey abi.Digest) {
	if r.config.CacheDir == "" {
		return
	}
	place := admittedDir(r.config.CacheDir, m.Digest, admit.Rules())
	place.discard()
	stage, err := newStage(r.config.CacheDir)
	if err != nil {
		return
	}
	defer stage.discard()
	if stage.putAdmitted(m, codeKey) == nil {
		r.store(stage, place)
	}
}

// admittedDir names the directory after the file, the rules of the check and the form of the code.
func admittedDir(root string, digest abi.Digest, rules string) cacheDir {
	costs := meter.CostDigest()
	key := abi.LabelledDigest("cerberus/admitted/v1", digest[:], []byte(rules),
		[]byte(admit.Rewriting), costs[:])
	return dirOf(root, key)
}

// admitted reads a module back; nil if it cannot be read.
func (d cacheDir) admitted(file []byte, digest abi.Digest) *admit.Module {
	code, err := os.ReadFile(filepath.Join(string(d), admittedCodeName))
	if err != nil {
		return nil
	}
	text, err := os.ReadFile(filepath.Join(string(d), admittedFactsName))
	if err != nil {
		return nil
	}
	var f admittedFacts
	if json.Unmarshal(text, &f) != nil { //nolint:musttag // only this program reads it
		return nil
	}
	manifest, err := abi.ModuleManifest(file)
	if err != nil {
		return nil
	}
	return &admit.Module{
		Digest: digest, Manifest: manifest, Code: code, Initializes: f.Initializes,
		Globals: f.Globals, Restorable: f.Restorable, Facts: f.Facts,
	}
}

func (d cacheDir) putAdmitted(m *admit.Module, codeKey abi.Digest) error {
	text, err := json.Marshal(admittedFacts{ //nolint:musttag // only this program reads it
		Initializes: m.Initializes, Restorable: m.Restorable, Globals: m.Globals, Facts: m.Facts,
		CodeKey: codeKey,
	})
	if err != nil {
		return err
	}
	return errors.Join(
		os.WriteFile(filepath.Join(string(d), admittedCodeName), m.Code, cacheFileMode),
		os.WriteFile(filepath.Join(string(d), admittedFactsName), text, cacheFileMode),
	)
}
