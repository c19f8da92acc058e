package client

import (
	"fmt"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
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

	var n NotGiven
	count := func(name string, given bool) {
		if n.Of++; !given {
			n.Names = append(n.Names, name)
		}
	}

	codes := b.requestForm().missingCodes
	for i := range b.manifest.Request {
		f := &b.manifest.Request[i]
		names, numbers := []string{f.Name}, req.Numbers(f.Name)
		switch {
		case f.Public:
			continue
		case f.Type == abi.FieldText || f.Type == abi.FieldEnum:
			_, given := req.Text(f.Name)
			count(f.Name, given)
			continue
		case f.Type == abi.FieldArray: // It is given or left out as a whole.
			count(f.Name, numbers != nil)
			continue
		case f.Type == abi.FieldNumbers:
			selected, _ := req.Text(f.KeysBy)
			names = f.Keys[selected]
		}

		for k, name := range names {
			given := k < len(numbers) && !math.IsNaN(numbers[k])
			count(name, given && !slices.Contains(codes[name], float32(numbers[k])))
		}
	}

	if n.Names == nil {
		return nil
	}
	return new(n)
}

// missingCodesOf returns [requestForm.missingCodes].
func missingCodesOf(texts *about.Section) map[string][]float32 {
	if texts == nil {
		return nil
	}

	codes := make(map[string][]float32)
	for _, text := range texts.Languages {
		for name, in := range text.Inputs {
			if in.Missing != nil {
				codes[name] = append(codes[name], float32(*in.Missing))
			}
		}
	}
	return codes
}
