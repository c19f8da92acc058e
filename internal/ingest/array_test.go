package ingest_test

import (
	"encoding/json"
	"math"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/internal/ingest"
)

func TestArrayReadsWhatPeoplePaste(t *testing.T) {
	for _, text := range []string{
		"1,200,0.5,-3", "1, 200, 0.5, -3,", "1, 200\r\n0.5, -3\r\n", "1 , 200 ,\n\n0.5 , -3",
		"1;200;0.5;-3", "1; 200; 0.5; -3;", "1\t200\n0.5\t-3", "1, 200, 0.5,-3", "[1 200\n 0.5 -3]",
		"1，200，0.5, -3",
		"[[1, 200, 0.5, -3]]", "[[1 200 0.5 -3]]", "[\n  [1, 200, 0.5, -3]\n]", "(1, 200, 0.5, -3,)",
		"array([  1. , 200. ,\n 0.5,  -3. ])", "np.array([1, 200, 0.5, -3], dtype=float32)",
		"tensor([[1., 200., 0.5, -3.]], device='cuda:0',\n grad_fn=<AddBackward0>)",
	} {
		if got, fault := ingest.Array(text); !slices.Equal(got, []float64{1, 200, 0.5, -3}) {
			t.Errorf("%q: %v, %v", text, got, fault)
		}
	}
}

func TestArrayRefusesWhatItCouldMisread(t *testing.T) {
	for want, texts := range map[ingest.ArrayError][]string{
		{Fault: ingest.ArrayAmbiguous}: {
			"1,200, 1,300", "[1,200, 1,300]", "1,200\n1,300", "1,200;1,300", "0,5, 1,5", "0,5;1,5",
			"1,200.5, 7", "1.200,5; 7", "1 200, 1 300", "1 200; 1 300", "1’200 1’300", "1'200 1'300",
			"1\u202f200 1\u202f300", "1,200 ,7", "1,200，1,300",
		},
		{Index: 1, Fault: ingest.ArrayAmbiguous}: {"7, 1,200,000", "1,200 1,300", "1,000,2,000"},
		{Index: 2, Fault: ingest.ArrayAmbiguous}: {"1,20,000; 2,50,000"},
		{Index: 1, Fault: ingest.ArrayMissing}:   {"1,,", "1, , 3", "1;;3", "1,\n,3"},
		{Index: 1, Fault: ingest.ArrayShortened}: {"array([1, ..., 9], shape=(2000,))"},
		{Fault: ingest.ArrayNested}:              {"[[1, 2], [3, 4]]", "tensor([[1],\n [2]])"},
		{Fault: ingest.ArrayNotNumber}:           {"array([1] [2]", "exp([1, 2])"},
	} {
		for _, text := range texts {
			if got, fault := ingest.Array(text); fault == nil || *fault != want {
				t.Errorf("%q: got %v, %v; want %v", text, got, fault, &want)
			}
		}
	}
}

func FuzzArray(f *testing.F) {
	for _, seed := range []string{"1,200, 1,300", "[1,3e-2]", "tensor([[1.;\n2]], a=b)", "('1',)"} {
		f.Add(seed)
	}

	f.Fuzz(func(t *testing.T, text string) {
		got, fault := ingest.Array(text)
		if fault != nil {
			if got != nil || fault.Index > len(text) || fault.Error() == "" {
				t.Fatalf("%v, %v", got, fault)
			}
			return
		}
		if slices.ContainsFunc(got, func(v float64) bool { return math.IsNaN(v) || math.IsInf(v, 0) }) {
			t.Fatalf("%v is not finite", got)
		}

		written, _ := json.Marshal(append([]float64{}, got...))
		if again, fault := ingest.Array(string(written)); !slices.Equal(again, got) {
			t.Fatalf("%s is read as %v, %v", written, again, fault)
		}
	})
}
