// Package worker runs one task: it fetches inputs and keys, checks that the module still
// records the registered Program, executes the Plan on the engine and stores the encrypted
// outputs.
//
// [Worker.Run] performs all these steps and returns a [Result] or an [*Error], which reports
// whether the failure is retryable. [Worker.Prepare] runs only the checks that need no
// execution, so that a client learns of an invalid input or key set on submission.
// [Worker.Prove] runs a task a second time, records its integers and proves that the outputs
// follow from the Plan. Loaded Plans and key sets are cached within a memory limit, so a
// client's second task does not load its keys again.
//
// The worker knows nothing of the log or of leases. The scheduler decides which tasks run; the
// node decides when to prove them, stores the proofs and records the outcomes.
//
// # Caveats
//
// The worker handles only ciphertexts and public evaluation keys, so it cannot decrypt
// anything. Errors contain only names, numbers and digests.
package worker
