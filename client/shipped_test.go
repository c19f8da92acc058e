package client

import (
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/plugins"
	"github.com/cerberus-host/cerberus/plugins/digits/features"
)

func TestShippedBrainsAreRecognised(t *testing.T) {
	shipped, err := plugins.Shipped()
	if err != nil {
		t.Fatal(err)
	}

	for _, s := range shipped {
		m, err := abi.ModuleManifest(s.Module)
		if err != nil {
			t.Fatal(err)
		}
		b := &Brain{manifest: m}

		partial := &NotGiven{Names: []string{"age"}, Of: 13}
		if got := b.outdatedNotices(partial); got != nil {
			t.Errorf("%s ships with the notices %q", s.Name, got)
		}
		m.Version = "1.1.1"
		if got := b.outdatedNotices(partial); (got != nil) != (s.Name == "medical") {
			t.Errorf("%s 1.1.1 has the notices %q for a partial record", s.Name, got)
		}
		if got := b.outdatedNotices(nil); got != nil {
			t.Errorf("%s 1.1.1 has the notices %q for a complete record", s.Name, got)
		}

		weak := scores{"scores": {-5.0 / features.Gain, 1.9 / features.Gain}}
		if got := b.guessNotices(weak); (got != nil) != (s.Name == "digits") {
			t.Errorf("%s has the notices %q; measure new weights of digits again", s.Name, got)
		}
		strong := scores{"scores": {-5.0 / features.Gain, 2.1 / features.Gain}}
		if got := b.guessNotices(strong); got != nil {
			t.Errorf("%s has the notices %q for a clear digit", s.Name, got)
		}
	}
}
