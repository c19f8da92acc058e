// Package fit validates a recipe against its manifest. [Check] reports every mismatch with its
// line. [Program] records the Program of the recipe's infer, as running the module would.
//
// # Caveats
//
// Only the manifest's description of the model is available: the names, types and lengths of
// tensors. No Plan is compiled, so insufficient precision and excessive cost are detected later.
package fit
