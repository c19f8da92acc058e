// Package driver implements the engine for NVIDIA GPUs. Its results are byte-identical to those of
// fhe/lattigo. It needs the driver's libcuda but no SDK. Only cmd/cerberus-gpu imports it, because
// any importer is dynamically linked, and because a driver crash terminates the process.
//
// [Open] loads libcuda and creates an [Engine] for a device, which is used like any other
// [fhe.Engine]. Close loaded Plans and keys to free their memory.
//
// # Layout
//
// Package fhe/native lowers a Plan to operations on vectors ([native.Tape]); program.go turns them
// into kernel launches, whose constants are in tables.go. A run (run.go) copies the inputs to the
// device, launches the kernels and copies the results back, using its own memory (frame.go).
// plan.go and keys.go load Plans and keys, and widen.go has the device expand a Plan's constants.
// library.go binds the functions of libcuda, and device.go does the work that every call needs.
// invariant.go lowers the Plans of long blocks.
//
// # Kernels
//
// The kernels directory holds their source, CUDA C++ that any C++17 compiler also accepts: on the
// host, a loop replaces the threads of a block. They are committed as PTX, which the driver
// compiles for the device it finds; `make cuda` regenerates it. The tests use a stub libcuda
// (fhe/cuda/stubtest), which either runs the same source compiled for the host or interprets the
// PTX, so everything except the GPU itself runs on any machine.
//
// # Key switching
//
// Dependent launches run sequentially, and each launch has an overhead. A transform needs two, one
// for the columns of a vector and one for its rows. All work on the residues that a block holds is
// therefore fused into the same launch, and a key switch takes seven:
//
//   - the rows of the inverse transform of the polynomial; for a product, the polynomial is
//     computed first;
//   - its columns, and the factor that prepares residues for other primes;
//   - for every prime, the digits from the prepared residues, and the columns of their transforms;
//   - their rows, the products with the key, and the rows of the inverse transform of the products
//     modulo the special primes;
//   - its columns, and the factor again;
//   - for every prime, the remainders modulo P from the prepared residues, and their columns;
//   - their rows, the division by P, the addition, and the permutation.
//
// testdata/work.txt lists the launches of each operation with their reads and writes.
//
// # Batching
//
// One ciphertext of a small ring does not saturate a GPU. Runs that queue while others of the same
// Plan are in progress are therefore batched (batch.go), up to 32 at a time: each launch has blocks
// for every run, and each run has its own memory and keys. A run starts immediately if none is in
// progress.
//
// Each batch has a stream and memory, which are pooled between runs. A Plan always issues the same
// launches, so they are captured as graphs on first use.
package driver
