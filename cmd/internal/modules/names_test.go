package modules

import (
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
)

func TestChooseVersion(t *testing.T) {
	all := []Version{
		{Brain: 9, name: "face", version: "1.0.0", Module: abi.Digest{0x01}, removed: true},
		{Brain: 9, name: "face", version: "1.1.0", Module: abi.Digest{0x02}, removed: true},
		{Brain: 9, name: "face", version: "1.1.0", Module: abi.Digest{0x12, 0x34, 0x56}},
		{Brain: 9, name: "face", version: "2.0.0", Module: abi.Digest{0x12, 0x34, 0x78}},
		{Brain: 9, name: "face", version: "2.0.0", Module: abi.Digest{0xfa, 0xce}},
		{Brain: 9, name: "face", version: "123456", Module: abi.Digest{0xab, 0xcd}},
	}

	for _, c := range []struct {
		id      abi.BrainID
		text    string
		chosen  int
		refusal string
		listed  []int
	}{
		{id: 9, text: "1.1.0", chosen: 2},
		{id: 9, text: "123478", chosen: 3},
		{id: 9, text: "face", chosen: 4},
		{id: 0, text: "sha256:abcd", chosen: 5},
		{id: 9, text: "2.0.0", refusal: "ambiguous", listed: []int{3, 4}},
		{id: 9, text: "1234", refusal: "ambiguous", listed: []int{2, 3}},
		{id: 9, text: "123456", refusal: "ambiguous", listed: []int{2, 5}},
		{id: 9, text: "1.0.0", refusal: "register it again"},
		{id: 9, text: "abc", refusal: "neither a version", listed: []int{2, 3, 4, 5}},
		{id: 0, text: "face", refusal: "add a version", listed: []int{2, 3, 4, 5}},
		{id: 0, text: "1.1.0", refusal: "no registered module"},
	} {
		got, err := chooseVersion(all, c.id, c.text)
		if c.refusal == "" {
			if err != nil || got != all[c.chosen] {
				t.Errorf("%s selects %v, %v", c.text, got, err)
			}
			continue
		}

		if err == nil || !strings.Contains(err.Error(), c.refusal) {
			t.Errorf("%s selects %v, %v; want %q", c.text, got, err, c.refusal)
			continue
		}
		for _, i := range c.listed {
			if !strings.Contains(err.Error(), "9@"+all[i].Module.String()) {
				t.Errorf("%s: candidate %d is missing from: %v", c.text, i, err)
			}
		}
	}
}
