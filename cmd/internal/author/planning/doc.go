// Package planning completes a Brain that is written with package calc. It makes the manifest, the
// descriptions and the model, and stores a plan in the compiled module.
//
// The module itself fits the series and bounds their errors, in the sandbox (planner.go). This
// package tells it which degrees and scales to try (search.go), and asks the compiler what each
// candidate costs and how much encryption adds to its error (judge.go). It keeps the cheapest that
// is accurate enough, and records that choice beside the sources (choices.go). If there is none, it
// looks for the most accurate (closest.go), and names what to change (advice.go). The errors also
// decide which whole numbers the module rounds (whole.go). The module states the limits within
// which clients keep a table (limits.go), and these decide how many rows share a task (tables.go).
//
// The search for a sealed Brain sees only stand-ins for the secret tables. The real ones are read
// into the last run, which must yield the same plan and may change nothing but the model.
package planning
