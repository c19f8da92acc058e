package client

import (
	"cmp"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/hostcall"
)

// NotGiven lists the values that a request leaves out. The Brain answers without them, or with
// typical or estimated values in their place.
type NotGiven struct {
	// Names are the fields, and the keys of fields with several numbers, that have no value.
	Names []string `json:"names"`
	// Of counts the values that the request can have, apart from the public ones.
	Of int `json:"of"`
}

// String returns a sentence such as "12 of 13 values were not given".
func (n *NotGiven) String() string {
	if len(n.Names) == 1 {
		return fmt.Sprintf("1 of %d values was not given", n.Of)
	}
	return fmt.Sprintf("%d of %d values were not given", len(n.Names), n.Of)
}

// NotGiven returns the values that a request leaves out, or nil if it is complete or invalid. They
// are found on this machine and sent nowhere.
func (b *Brain) NotGiven(request []byte) *NotGiven {
	req, _, err := b.parse(request)
	if err != nil {
		return nil
	}
	return b.notGiven(req)
}

func (b *Brain) notGiven(req *hostcall.Request) *NotGiven {
	if b.manifest.IsLanguage() { // its optional fields are settings
		return nil
	}
	n := new(NotGiven)
	count := func(name string, given bool) {
		if n.Of++; !given {
			n.Names = append(n.Names, name)
		}
	}
	for _, f := range b.manifest.Request {
		keys := []string{""}
		switch {
		case f.Public:
			continue
		case f.Type == abi.FieldText || f.Type == abi.FieldEnum:
			_, given := req.Text(f.Name)
			count(f.Name, given)
			continue
		case f.Type == abi.FieldArray: // It is given or left out as a whole.
			_, given := req.Number(f.Name, "0")
			count(f.Name, given)
			continue
		case f.Type == abi.FieldNumbers:
			selected, _ := req.Text(f.KeysBy)
			keys = f.Keys[selected]
		}
		for _, key := range keys {
			name := cmp.Or(key, f.Name)
			v, given := req.Number(f.Name, key)
			count(name, given && !b.meansMissing(name, v))
		}
	}
	if n.Names == nil {
		return nil
	}
	return n
}

// meansMissing reports whether v is the code, such as -1, with which the model's training data
// marked an input as missing. It compares float32s, as models do.
func (b *Brain) meansMissing(input string, v float64) bool {
	if b.texts == nil {
		return false
	}
	for _, text := range b.texts.Languages {
		if code := text.Inputs[input].Missing; code != nil && float32(v) == float32(*code) {
			return true
		}
	}
	return false
}
