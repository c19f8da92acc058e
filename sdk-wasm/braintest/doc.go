// Package braintest runs a Brain natively in `go test`: without WebAssembly or encryption, but with
// the same host functions.
//
// [New] reads the manifest and the model beside it; [Bench.Ask] runs a request end to end: encode,
// infer, plaintext evaluation of the recorded Program (the clear twin), and decode. A test of a
// Brain looks like this:
//
//	var update = flag.Bool("update", false, "write the golden Programs")
//
//	func TestPraise(t *testing.T) {
//		bench := braintest.New(t, sentiment{}, "manifest.json")
//		bench.Golden("testdata/program.golden", *update)
//		if got := bench.Ask(`{"text": "a fine film"}`); got.Label != "positive" {
//			t.Errorf("got %s", got.Label)
//		}
//	}
//
// [NewLanguage] runs a language Brain with the weights that `cerberus brain build` quantised.
//
// # Caveats
//
// The Brain runs in the test's own process: an infinite loop is not interrupted, and a panic fails
// the test. Its global variables persist between runs, unlike in a module, so [Bench] runs infer
// twice and compares the results.
//
// The answer is computed on plaintext; an encrypted run differs by noise. The client's tests and
// `cerberus eval` compare the two.
package braintest
