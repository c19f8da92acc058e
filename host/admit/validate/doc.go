// Package validate type-checks WebAssembly modules: [Module] returns nil for exactly the modules
// that are valid under the Core 2.0 specification, without later proposals, within the limits of
// limits.go.
//
// It implements the validation algorithm of the specification's appendix: a stack of operand types,
// which is polymorphic after operators that never return, and a stack of open blocks. Every index
// is checked against its index space. Constant expressions may use only constants and imported
// globals, function references must be declared, segments must match the data count, and limits
// must be ordered and within the 65,536 pages of a memory.
//
// # Costs
//
// The module is read once. Time is linear in its size, with a factor of at most [ArityMax]. Memory
// is a small multiple of the size of the entries other than code and data, plus two stacks that
// have their own limits. Locals are never expanded beyond the size of the body that uses them.
//
// # Caveats
//
// Validity does not bound the time or memory of a run or of a compiler. Package admit enforces
// narrower limits for those before it calls this package.
//
// The package does not modify or retain a module. Code that rewrites a module must validate it both
// before and after, because an index that was out of range before could be in range after.
package validate
