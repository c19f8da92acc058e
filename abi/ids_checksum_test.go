package abi_test

import (
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
)

func TestAddressChecksumVectorsOfEIP55(t *testing.T) {
	for _, text := range []string{
		"0x52908400098527886E0F7030069857D2E4169EE7", "0x8617E340B3D01FA5F11F306F4090FD50E238070D",
		"0xde709f2102306220921060314715629080e2fb77", "0x27b1fdb04752bbc536007a920d24acb045561c26",
		"0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed", "0xfB6916095ca1df60bB79Ce92cE3Ea74c37c5d359",
		"0xdbF03B407c01E7cD3CBea99509d93f8DDDC8C6FB", "0xD1220A0cf47c7B9Be7A2E6BA89F429762e7b9aDb",
	} {
		lower := strings.ToLower(text)
		for _, spelling := range []string{text, lower, "0x" + strings.ToUpper(text[2:])} {
			if a, err := abi.ParseAddress(spelling); err != nil || a.String() != lower {
				t.Errorf("ParseAddress(%q) = %s, %v", spelling, a, err)
			}
		}
	}
}

func TestAddressChecksumAgreesWithEthers(t *testing.T) {
	data, err := os.ReadFile("testdata/addresses.txt")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(data)) {
		text, verdict, _ := strings.Cut(strings.TrimSpace(line), " ")
		if text == "#" {
			continue
		}
		var a abi.Address
		err := a.UnmarshalText([]byte(text))
		refused := errors.Is(err, abi.ErrChecksum) && errors.Is(err, abi.ErrID)
		if (err == nil) != (verdict == "valid") || refused != (verdict == "invalid") {
			t.Errorf("%s is %s, but the error is %v", text, verdict, err)
		}
	}
}
