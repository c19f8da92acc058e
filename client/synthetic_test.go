package client

import (
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
)

func TestSyntheticNumbersKeepTheirRanges(t *testing.T) {
	ranges := map[string]about.Range{"age": {Min: new(18.0)}, "rate": {Max: new(0.25)}}
	m := &abi.Manifest{}
	for _, name := range []string{"age", "rate", "size"} {
		m.Request = append(m.Request, abi.Field{Name: name, Type: abi.FieldNumber})
	}
	got, err := syntheticRequest(m, nil, nil, commonWords, func(name string) float64 {
		return numberWithin(ranges[name])
	})
	if want := `{"age":18,"rate":0.25,"size":1}`; err != nil || string(got) != want {
		t.Errorf("got %s, %v; want %s", got, err, want)
	}
}

func TestCalibrationRequestKeepsItsRanges(t *testing.T) {
	m := &abi.Manifest{Request: []abi.Field{
		{Name: "age", Type: abi.FieldNumber},
		{Name: "smoker", Type: abi.FieldBoolean},
		{Name: "x", Type: abi.FieldArray, Length: 2},
	}}
	texts := &about.Section{Languages: map[string]about.Text{"en": {Inputs: map[string]about.Input{
		"age": {Range: about.Range{Min: new(30.0)}}, "x": {Range: about.Range{Max: new(0.5)}},
	}}}}

	got, err := longRequest(m, texts, nil, commonWords)
	if want := `{"age":30,"smoker":true,"x":[0.5,0.5]}`; err != nil || string(got) != want {
		t.Errorf("got %s, %v; want %s", got, err, want)
	}
}
