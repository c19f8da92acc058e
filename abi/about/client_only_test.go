package about_test

import (
	"reflect"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
)

func TestClientOnly(t *testing.T) {
	section, err := about.Parse([]byte(`{"about":1,"languages":{},"client_only":[` +
		`{"numbers":["share","\u001b[2J"]},{"when":{"plan":"basic"},"numbers":["fee"],"label":true}]}`))
	if err != nil {
		t.Fatal(err)
	}

	m := &abi.Manifest{
		Answer: abi.Answer{Labels: []string{"yes", "no"}, Numbers: []string{"fee", "risk", "share"}},
	}
	always := about.ClientOnly{Numbers: []string{"share"}}
	for _, c := range []struct {
		args abi.Args
		want about.ClientOnly
	}{
		{nil, always},
		{abi.Args{{Name: "plan", Value: "full"}}, always},
		{
			abi.Args{{Name: "plan", Value: "basic"}},
			about.ClientOnly{Numbers: []string{"fee", "share"}, Label: true},
		},
	} {
		if got := section.ClientOnlyFor(m, c.args); !reflect.DeepEqual(got, c.want) {
			t.Errorf("%v: got %+v, want %+v", c.args, got, c.want)
		}
	}

	section = nil
	if got := section.ClientOnlyFor(m, nil); got.Label || got.Numbers != nil {
		t.Errorf("a module without the section has %+v", got)
	}
}
