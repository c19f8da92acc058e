package squeeze_test

import (
	"errors"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/encode"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
)

func TestVersions(t *testing.T) {
	all := squeeze.Versions()
	if !slices.Contains(all, squeeze.Version4) {
		t.Errorf("%v lacks %s", all, squeeze.Version4)
	}
	if at := squeeze.VersionsAt(0); !slices.Equal(at, []squeeze.Version{squeeze.Version4}) {
		t.Errorf("level 0 registers with %v", at)
	}
	prog := programOf(t, "insecure-10-8", lossyPrograms()[2])
	for _, v := range append(all, "") {
		c, err := squeeze.CompileWith(prog, fhe.Model{}, encode.New(), squeeze.Options{Version: v})
		if err != nil {
			t.Fatal(err)
		}
		if c.Squeezer != string(v.For(prog)) {
			t.Errorf("asked for %q, the Plan is of %q", v, c.Squeezer)
		}
	}
	// A Plan that no version has changed keeps the name of the first.
	linear := programs()[0].record(t)
	c, err := squeeze.CompileWith(linear, fhe.Model{}, encode.New(), squeeze.Options{Version: all[0]})
	if err != nil || c.Squeezer != string(squeeze.Version4) {
		t.Errorf("the Plan is of %q, %v", c.Squeezer, err)
	}
	_, err = squeeze.CompileWith(prog, fhe.Model{}, encode.New(), squeeze.Options{Version: "other"})
	if !errors.Is(err, squeeze.ErrVersion) {
		t.Errorf("an unknown version: %v", err)
	}
}
