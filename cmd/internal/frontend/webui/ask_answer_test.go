package webui

import (
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/host/hostcall"
)

func TestPageStatesOwnError(t *testing.T) {
	v, b := newVisitor(t), clinic(t)
	result := &client.Result{
		Answer:      client.Answer{Label: "high", Numbers: []hostcall.Number{{Name: "share", Value: 0.406}}},
		Attestation: client.Attestation{State: client.AttestationVerified},
		Precision: &client.Precision{
			Numbers: map[string]float64{"share": 0.016}, Label: client.LabelOpen, Borderline: true,
			Formula: client.FormulaBounded,
		},
	}
	wantText(t, v.rendered("answer", viewAnswer(b, result, "en")),
		"0.41 ± 0.03", "only approximates its formula", "!rerun")

	result.Precision.Borderline = false
	wantText(t, v.rendered("answer", viewAnswer(b, result, "en")), "--attest=rerun")
}

func TestPageSaysWhatTheClientComputed(t *testing.T) {
	v, b := newVisitor(t), clinic(t)
	result := &client.Result{Attestation: client.Attestation{State: client.AttestationVerified}}
	wantText(t, v.rendered("answer", viewAnswer(b, result, "en")), "!alone")

	result.ClientOnly = &about.ClientOnly{Label: true, Numbers: []string{"<i>share"}}
	page := v.rendered("answer", viewAnswer(b, result, "en"))
	wantText(t, page, "This computer alone computed", "does not cover it: the label, ")
	if strings.Contains(page, "<i>share") {
		t.Errorf("a name became markup: %s", page)
	}
}

func TestPageShowsAllElementsOfAVector(t *testing.T) {
	v, b := newVisitor(t), clinic(t)
	values := []float64{1, 2, 3, 4, 5.125, 6, 7, 8, 9}
	result := &client.Result{
		Answer:    client.Answer{Vectors: []client.Vector{{Name: "x", Values: values}}},
		Precision: &client.Precision{Numbers: map[string]float64{"x": 0.2}, Formula: "bounded"},
	}

	wantText(t, v.rendered("answer", viewAnswer(b, result, "en")), "[1.0, 2.0, 3.0, …, 9.0] ± 0.3",
		"show all 9 numbers", "[1, 2, 3, 4, 5.125, 6, 7, 8, 9]")
}
