package main

import (
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/host/hosttest"
)

// writeSquare writes a tiny module as NAME-VERSION.wasm.
func (r *restoreRig) writeSquare(name, version string) {
	m := hosttest.SquareManifest(name)
	m.Version = version
	r.write(name+"-"+version+".wasm", string(hosttest.Attach(r.t, hosttest.SquareCode(), m)))
}

func TestConcurrentRegistrations(t *testing.T) {
	t.Parallel()
	r := &restoreRig{newPatient(t, hosttest.Start(t, time.Now, nil)), t.TempDir()}
	r.do("status")

	var group sync.WaitGroup
	for _, name := range []string{"a", "b", "c", "d"} {
		r.writeSquare(name, "1")
		group.Go(func() {
			_, stderr, code := r.run(r.args("brain register --activate ./" + name + "-1.wasm")...)
			if code != exitOK {
				t.Errorf("%s exits with %d: %s", name, code, stderr)
			}
		})
	}
	group.Wait()

	if list := r.do("brain list"); strings.Count(list, " active ") != 4 {
		t.Errorf("want four active Brains, got\n%s", list)
	}
}

// TestRestoreAdvisesOnVersions follows the advice for the versions that a backup lacks.
func TestRestoreAdvisesOnVersions(t *testing.T) {
	t.Parallel()
	r := &restoreRig{newPatient(t, hosttest.Start(t, time.Now, nil)), t.TempDir()}
	for _, version := range []string{"1", "2", "3", "4"} {
		r.writeSquare("a", version)
	}

	r.do("brain register ./a-1.wasm --activate")
	r.do("backup save ./backup")
	r.do("brain register ./a-2.wasm --activate --keep-previous")
	r.do("brain register ./a-3.wasm --activate --keep-previous")
	r.do("brain register ./a-4.wasm")

	out := r.do("backup restore ./backup --yes")
	if strings.Contains(out, "a@1") {
		t.Errorf("a version that stays in service is listed:\n%s", out)
	}

	r.follow(out, "kept version a@2 is dropped", "./a-2.wasm")
	r.follow(out, "Brain a goes back from version 3 .* to version 1", "./a-3.wasm")
	r.follow(out, "inactive version a@4 is dropped", "./a-4.wasm")
	r.do("brain list", "1 +kept", "2 +kept", "3 +active", "4 +verified")

	r.do("backup save ./later")
	r.do("brain retire a@2")
	r.follow(r.do("backup restore ./later --yes"), "kept version a@2 is offered again", "")
}
