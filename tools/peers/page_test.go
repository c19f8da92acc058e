package main

import (
	"encoding/json"
	"errors"
	"math"
	"os"
	"testing"

	"github.com/cerberus-host/cerberus/internal/benchfile"
	"github.com/cerberus-host/cerberus/internal/goldentest"
)

const recorded = "../../docs/benchmarks/peers"

func TestPageAndChartShowTheRecord(t *testing.T) {
	data, err := os.ReadFile(recorded + ".json")
	if err != nil {
		t.Fatal(err)
	}
	var f benchfile.Peers
	if err := errors.Join(json.Unmarshal(data, &f), f.Check(), checkTimes(&f)); err != nil {
		t.Fatal(err)
	}
	old, err := os.ReadFile(recorded + ".md")
	if err != nil {
		t.Fatal(err)
	}
	page, err := fillPage(string(old), &f)
	if err != nil {
		t.Fatal(err)
	}
	text := ""
	if data, err := os.ReadFile(recorded + ".bootstrap.json"); !errors.Is(err, os.ErrNotExist) {
		var b bootstraps
		if err := errors.Join(err, json.Unmarshal(data, &b)); err != nil {
			t.Fatal(err)
		}
		text = bootstrapTable(&b)
	}
	if page, err = fillPart(page, "bootstrap", text); err != nil {
		t.Fatal(err)
	}
	goldentest.Equal(t, recorded+".md", page, "")
	goldentest.Equal(t, recorded+".svg", chart(&f), "")

	if _, err := fillPage("<!-- times -->\n", &f); !errors.Is(err, errMarker) {
		t.Errorf("a page without markers: error %v", err)
	}
}

func TestWrongBootstrapsAreRejected(t *testing.T) {
	row := bootstrapRow{Levels: 1}
	for _, o := range []outcome{
		{row, nil}, {row, []float64{0.99}}, {row, []float64{math.NaN()}}, {Values: []float64{1}},
	} {
		if err := o.check([]float64{1}); !errors.Is(err, errResult) {
			t.Errorf("%d levels, values %v: error %v", o.Levels, o.Values, err)
		}
	}
}

func TestImpossibleTimesAreRejected(t *testing.T) {
	for _, row := range []benchfile.Peer{
		{Trial: benchfile.Trial{NS: -1}},
		{Trial: benchfile.Trial{NS: 9}, Limit: &benchfile.Limit{CoreNS: 10}},
	} {
		err := checkTimes(&benchfile.Peers{Rows: []benchfile.Peer{row}})
		if !errors.Is(err, errBusy) {
			t.Errorf("%v: error %v", row, err)
		}
	}
}
