package lint

import "fmt"

// Exception lets one place break one rule. The reason is for the reader who wonders
// whether it still holds.
type Exception struct {
	// Rule, Path and Name must equal those of the Finding.
	Rule, Path, Name string
	// Reason says why the rule does not serve here.
	Reason string
}

// Exceptions is the whole list, by rule and path.
func Exceptions() []Exception {
	return []Exception{
		{
			Rule: "clock", Path: "client/client.go", Name: "New",
			Reason: "the default of Config.Now; whoever needs repeatable times sets the field",
		},
		{
			Rule: "panic", Path: "fhe/native/kernel/prime.go", Name: "broken",
			Reason: "kernels run by the thousand and cannot fail on data; a vector of the wrong " +
				"length must stop before assembly touches it, and the engine recovers",
		},
		{
			Rule: "panic", Path: "internal/cores/pool.go", Name: "Pool.Share",
			Reason: "a panic that a worker met goes on where it would have without the worker",
		},
		{
			Rule: "panic", Path: "host/runtime/bind.go", Name: "stop",
			Reason: "the runtime has no other way to end a guest within a host function; it " +
				"recovers and returns the error to the caller of the guest",
		},
		{
			Rule: "math-rand", Path: "test/simulate/engine.go", Name: "math/rand/v2",
			Reason: "the seed of a simulated cluster decides all that happens to it",
		},
		{
			Rule: "math-rand", Path: "cmd/internal/bench/library_texts.go", Name: "math/rand/v2",
			Reason: "a seed makes the same texts and questions in every measurement",
		},
	}
}

// Filter returns the findings that no exception names, then one finding for each
// exception that names nothing or gives no reason.
func Filter(findings []Finding, exceptions []Exception) []Finding {
	used := make([]bool, len(exceptions))
	var left []Finding
	for _, f := range findings {
		excepted := false
		for i, e := range exceptions {
			if e.Rule == f.Rule && e.Path == f.Path && e.Name == f.Name {
				used[i], excepted = true, true
			}
		}
		if !excepted {
			left = append(left, f)
		}
	}
	for i, e := range exceptions {
		switch {
		case !used[i]:
			left = append(left, Finding{
				Rule: "exception", Path: e.Path, Name: e.Name,
				Text: fmt.Sprintf("nothing breaks the rule %q here any more: delete the exception", e.Rule),
			})
		case e.Reason == "":
			left = append(left, Finding{
				Rule: "exception", Path: e.Path, Name: e.Name, Text: "an exception needs a reason",
			})
		}
	}
	return left
}
