// Package native implements the CPU engine. Its results are byte-identical to those of fhe/lattigo;
// it is several times as fast on one core, and uses as many cores as it is given.
//
// [New] creates an [Engine], which is used like any other [fhe.Engine]. It computes with the
// kernels of package fhe/native/kernel, on the fastest path that the CPU supports, and shares the
// cores of a [cores.Pool] with all other long computations in the process. It supports parameter
// sets whose primes are below 2^50 and whose ring degree is 2^10 to 2^16.
//
// # Layout
//
// Loading a Plan lays it out (layout.go): every step becomes a few stages, and every limb of every
// value gets a slot in the memory of a run. A stage is a set of independent units of work, one per
// limb or digit. On one core, a run (run.go) executes the stages in order. The computation of each
// stage is next to its layout code, in linear.go, rescale.go, keyswitch.go and extended.go. Their
// tables are in tables.go, and the constants of a Plan in constants.go.
//
// # Parallelism
//
// On several cores there are no barriers between stages or steps. Every unit declares the slots
// that it reads and writes (access.go), from which loading derives a dependency graph (graph.go).
// A [cores.Walk] starts each unit as soon as its predecessors have ended, so a core that cannot
// continue with one step works on another. Each prime has a home core, which keeps its limbs in
// one cache from step to step; a core takes another's units only when none of its own is ready.
//
// Reusing a slot that was just freed makes its next writer wait for its last readers. Where a step
// has too few limbs for all cores, reuse is delayed, which costs the memory of up to three more key
// switches. A recorded run needs its integers in Plan order, so it executes one stage at a time and
// shares only the units of that stage among the cores.
//
// # Steps
//
// A value is in coefficient or in transformed form. It stays in its form until a step needs the
// other one, except that a rescale returns the form in which its result is needed ([fhe.Schedule]).
//
//   - Products with constants that feed a sum are deferred to it (sums.go): the whole sum reads
//     every operand once and writes one result. Constants for vectors that repeat in the slots are
//     stored in a short form (constants.go).
//   - Sums and products by integers work in either form, products in transformed form. Dropping
//     limbs is free: the result shares the remaining ones.
//   - A rescale in coefficient form needs no transform. In transformed form it recovers the
//     coefficients modulo the last prime, and transforms these centred remainders modulo each other
//     prime.
//   - A key switch recovers the coefficients of the polynomial unless they are still available,
//     splits them into digits, and then processes one prime at a time: it converts each digit to
//     the prime, transforms it, and multiplies all digits by the key at once. Digits thus need only
//     a few vectors of memory, and one prime's share of the key is read sequentially. A digit
//     modulo its own primes equals the polynomial that was split, so those limbs need no transform.
//     The special primes come first, because their coefficients are needed next. On AVX2 the
//     conversion is part of the transform's first pass, and the other passes prefetch the key.
//   - The division by P converts the remainders to the other primes, transforms them, and in one
//     pass subtracts them, divides, and adds the components that needed no key switch. A rotation
//     permutes last.
//   - Extended values are transformed and have limbs for the special primes. A rotation that
//     produces one permutes right after the products with the key, while they are in the CPU cache.
//
// # Large rings
//
// In a set for bootstrapping a limb has 512 KiB and a digit ten limbs, so the stages above would
// mostly wait for memory. Such a set has a tiled layout, with the same results:
//
//   - A conversion produces up to 16 limbs in one pass over its source (tiled.go).
//   - After the first levels of a transform, its tiles are independent. A key switch takes each
//     tile through the remaining levels, the products and the permutation while it is in the cache.
//   - Sums of the same operands, such as the giant steps of a linear map, are computed together
//     (matrix.go). Only half of a real constant is transformed, because the other half mirrors it.
//
// Other Plans with narrow constants have only the tiled sums.
//
// # Forests
//
// In both sets for forests, neighbouring steps are fused (fused.go), except in a recorded run.
// In a set with [fhe.Params.Invariant], an input gets slots at its first use (inputs.go), and all
// values are transformed. Primes have no home cores, and the memory of a run is not pooled.
//
// # Why the results are identical
//
// All arithmetic modulo a prime is exact, so neither the order of operations nor the form matters.
// The only choices arise where residues become integers: which representative a digit or a
// remainder takes. An integer modulo one prime q is negative from floor(q/2) upwards in a digit,
// and from floor(q/2)+1 upwards in a rescale or a division by P. An integer modulo several primes
// is found with a floating-point estimate that is sometimes off by their product; [kernel.Basis]
// computes the same estimate as Lattigo v5, with the same roundings. A recorder receives the
// integers that were actually used.
//
// # Memory
//
// The layout knows the last read of each register and then reuses its slots; results overwrite
// operands that are dead. The memory of a run is therefore known before it starts
// ([Engine.RunBytes]). It is allocated in one piece, plus a few vectors per core, and is pooled
// between runs; a step does not allocate. Limbs are padded by a few residues, because vectors that
// all start at the same page offset compete for the same cache lines. On Linux, keys and the memory
// of a run get huge pages if the system grants them on request (pages_linux.go).
package native
