// Package runtime is the WebAssembly sandbox: it runs the three entry points of an admitted module.
// It is the only package that depends on the WebAssembly runtime.
//
// [New] creates a [Runtime], and [Runtime.Load] admits and compiles a module file. The resulting
// [Module] has [Module.RunEncode], [Module.RunInfer] and [Module.RunDecode]. [Config.Observe] and
// [Module.Observed] receive a [Report] with the statistics of each run.
//
// # Compiling
//
// A hostile module may crash the compiler. If [Config.Compiler] is set, compilation therefore runs
// in a child process ([CompileChild]) with limits on memory and time. The parent uses only the one
// file that the child writes. It reads the file without following links, checks its framing against
// the module, and copies it to a place where the child cannot write. It then only loads the code:
// an incomplete file never causes compilation in the parent.
//
// Compiled code is cached in memory up to a size limit. The least recently used code is evicted
// first, but never during a run; [Runtime.Expire] evicts code that is no longer used. If a
// directory is configured, the code is also cached on disk, from where it loads in a seventh of the
// compile time. It is native code: the directory must belong to this process alone, and its files
// must never come from another machine. A module is compiled without its data segments, so modules
// that differ only in those share one file, and one copy in memory.
//
// # Stopping a guest
//
// The WebAssembly runtime cannot preempt native code, and Go's garbage collector, and with it the
// whole process, would wait for such code. Package meter therefore instruments each module to count
// gas. After each slice of a million units the guest calls the host, which grants another slice or
// ends the run, and yields to other goroutines.
//
//   - A run may use [abi.GasMax] of its phase ([ErrGas]), including host calls, which are charged
//     in advance. Its call depth is limited by weight ([ErrDepth]). Both limits are deterministic:
//     a run stays within them on every machine and engine, or on none.
//   - A run has a deadline, and its context can end ([ErrDeadline]). That depends on the machine,
//     so no result may depend on it.
//
// BenchmarkHeartbeat measures how long other goroutines wait for a hostile guest.
//
// # Instances
//
// Runs are isolated from each other. A module without _initialize gets a new instance for every
// run. For a module with it, as languages with their own runtime produce, the sandbox takes a
// snapshot of memory and globals after _initialize, makes instances from it, and restores it after
// each run. It does so before the run returns, so pooled instances hold no user data. On Linux it
// rewrites only the pages that were written, and elsewhere all. A memory that has grown is cleared
// and gets its old size again. The snapshot cannot depend on the caller, since _initialize sees
// neither arguments nor phase (see package hostcall); its gas, calls and log count towards every
// run. An instance is discarded if its run did not return. Modules that could change state outside
// the snapshot (tables, segments, references) are never pooled. [Module.Series] gives up the
// isolation between some runs of trusted code.
//
// # Caveats
//
// If the compiler miscompiles a module, the faulty native code runs in this process. Compiling in a
// child process does not protect against that.
//
// Memory that a guest has grown may be freed only by Go's garbage collector, so a process can
// temporarily exceed the memory limits of its guests.
package runtime
