// Package registry validates modules before registration and compiles the Plans that their
// tasks run.
//
// [Registry.Check] performs the checks for a registration. It admits the module, checks the
// parameter set and model against the manifest, runs infer twice in fresh instances for every
// combination of public arguments, compares the Programs with each other and with the
// manifest, and compiles each to a Plan. It does not change the replicated state: the node
// proposes the registration with the result.
//
// [Registry.Variant] returns the compiled Plan of one combination to a worker, and recompiles
// it on a cache miss, for example after a restart. It tries the compiler versions, newest
// first, until one reproduces the registered digest.
//
// A language Brain has a graph instead of Programs. Check records it twice, and streams the parts
// of the model to check their sizes and the rows of the matrices. [Registry.Language] returns the
// graph.
//
// Programs and Plans are blobs. Their content is the preimage of their digest ([ProgramBlob],
// [PlanBlob]), so the digest that all parties compare is also the content address.
//
// # Caveats
//
// Checking a module can take seconds for each combination of arguments. Checks run one at a
// time, and never while a log entry is being applied.
package registry
