package client_test

import (
	"fmt"
	"reflect"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/internal/base"
)

// apiOf lists the exported fields of a struct, and the methods of a type.
func apiOf(fields, methods reflect.Type) (api []string) {
	for f := range fields.Fields() {
		if f.IsExported() {
			api = append(api, fmt.Sprintf("%s %v%s", f.Name, f.Type, f.Tag))
		}
	}
	for m := range methods.Methods() {
		api = append(api, fmt.Sprintf("%s %v", m.Name, reflect.Zero(methods).Method(m.Index).Type()))
	}
	return api
}

// TestAliases pins the fields and methods that the comments of two aliases list.
func TestAliases(t *testing.T) {
	problem := reflect.TypeFor[client.Problem]()
	want := []string{"Code string", "Values map[string]string", "Error func() string"}
	if got := apiOf(problem, problem); !slices.Equal(got, want) || problem.NumField() != 2 {
		t.Errorf("Problem has %q, want only %q", got, want)
	}

	refusal := reflect.TypeFor[client.RPCError]()
	want = []string{
		"Doing string", "Code connect.Code", "Message string", "Reason string", "Field string",
		"Fix string", "As func(interface {}) bool", "Error func() string", "Unwrap func() []error",
	}
	if got := apiOf(refusal, reflect.PointerTo(refusal)); !slices.Equal(got, want) {
		t.Errorf("RPCError has %q, want %q", got, want)
	}
	if !refusal.Comparable() {
		t.Error("RPCError is not comparable")
	}
}

// TestProblemCodes compares the documented codes with those that the internal packages report.
func TestProblemCodes(t *testing.T) {
	for want, got := range map[string]string{
		client.ProblemBrainChanged:       base.ProblemBrainChanged,
		client.ProblemCertificateChanged: base.ProblemCertificateChanged,
		client.ProblemClusterChanged:     base.ProblemClusterChanged,
		client.ProblemLibraryChanged:     base.ProblemLibraryChanged,
		client.ProblemSetupChanged:       base.ProblemSetupChanged,
		client.ProblemNoKey:              base.ProblemNoKey,
		client.ProblemNotAsked:           base.ProblemNotAsked,
		client.ProblemSigner:             base.ProblemSigner,
		client.ProblemOneNode:            base.ProblemOneNode,
		client.ProblemPrice:              base.ProblemPrice,
		client.ProblemRefused:            base.ProblemRefused,
		client.ProblemStore:              base.ProblemStore,
		client.ProblemUnreachable:        base.ProblemUnreachable,
		client.ProblemWithheld:           base.ProblemWithheld,
	} {
		if got != want {
			t.Errorf("got the code %q, want %q", got, want)
		}
	}
}
