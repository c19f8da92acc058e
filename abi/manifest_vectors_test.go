package abi_test

import (
	"testing"

	"github.com/cerberus-host/cerberus/abi"
)

func withLengths(lengths map[string]int) func(*abi.Manifest) {
	return func(m *abi.Manifest) {
		m.Answer.Numbers, m.Answer.Lengths = []string{"a", "b"}, lengths
	}
}

func withArray(length int) func(*abi.Manifest) {
	return func(m *abi.Manifest) {
		m.Request[1] = abi.Field{Name: "added", Type: abi.FieldArray, Length: length}
	}
}

func TestLongArraysAndVectorAnswersNeedLevel9(t *testing.T) {
	for name, change := range map[string]func(*abi.Manifest){
		"shortest array":  withArray(abi.FieldKeysMax + 1),
		"longest array":   withArray(abi.ArrayLengthMax),
		"shortest vector": withLengths(map[string]int{"b": 2}),
		"longest vector":  withLengths(map[string]int{"a": abi.AnswerElementsMax}),
	} {
		m := sampleManifest(t)
		change(m)

		read, err := abi.ParseManifest(canonical(t, m))
		if err != nil || read.Level() != 9 {
			t.Errorf("%s: read %+v: %v", name, read, err)
		}
	}
}

func TestLengthsOfAnswerAreBounded(t *testing.T) {
	refuses(t, map[string]func(*abi.Manifest){
		`"c" is not in answer.numbers`:  withLengths(map[string]int{"c": 2}),
		`gives "a" 1 elements`:          withLengths(map[string]int{"a": 1}),
		`gives "a" 16385 elements`:      withLengths(map[string]int{"a": 16385}),
		"16385 elements in all, more t": withLengths(map[string]int{"a": 16383, "b": 2}),
		`begins with "a["`: func(m *abi.Manifest) {
			m.Answer.Numbers, m.Answer.Lengths = []string{"a[0]", "a"}, map[string]int{"a": 2}
		},
	})
}
