// Package compileonce caches compiled modules for tests whose sandboxes compile in child processes,
// as those of nodes do. Such tests often share a few modules and spend most of their time compiling
// them. The first process that compiles a module stores the native code, and later processes copy
// it.
//
// A package's TestMain calls [Main], and its sandboxes use [Command] as their compiler, as the
// nodes of package hosttest do. The packages of one go test command share the cache.
//
// The production cache is in package host/runtime, which checks this package's output as it checks
// that of any compiler.
package compileonce
