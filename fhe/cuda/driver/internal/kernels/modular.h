// Arithmetic modulo a prime below 2^50, and what a kernel is given. All of it is exact, so results
// do not depend on how it is done.
#pragma once

#include "target.h"

// Root is a factor w and floor(w * 2^64 / q), with which a product takes no division. Those of a
// transform that computes in floats have, as floats, w between -q/2 and q/2, and w/q.
struct Root {
    u64 w, companion;
};

DEVICE Root root_at(const Root *table, u32 i) {
    const Pair pair = constant_pair(table + i);
    return {pair.x, pair.y};
}

// Prime has the constants of a prime, in the order in which the host writes them.
struct Prime {
    u64 q;
    // barrett are the two words of floor(2^128 / q), the higher one first.
    u64 barrett_high, barrett_low;
    // one is the companion of 1.
    u64 one;
    // reciprocal is 1/q as a float.
    u64 reciprocal;
    // forward[i] = psi^rev(i) and inverse[i] = psi^-rev(i), N each, in the form that transforms want.
    // The conjugate-invariant ring has other roots; see powers in tables.go.
    const Root *forward, *inverse;
};

// Run is what all kernels of a run share, and runs that are done together.
struct Run {
    // frame has the vectors of the run, constants those of its Plan; see vector().
    u64 *frame;
    const u64 *constants;
    // keys points to the rows of each key: for each prime and digit two vectors.
    const u64 *const *keys;
    const Prime *primes;
    // words and lists have what does not fit into a unit.
    const u64 *words;
    const u32 *lists;
    u32 log_n;
    // key_digits is the number of digits of a key.
    u32 key_digits;
    // 1 << log_runs are done together. stride is the number of words from one to the next, for frame and
    // keys alike.
    u64 stride;
    u32 log_runs;
};

// The blocks of these runs that do the same have neighbouring columns of the grid, so that one finds
// in the cache what another one read of the constants.
DEVICE Run run_of(Run run, u32 column) {
    const u64 at = (column & ((1u << run.log_runs) - 1)) * run.stride;
    run.frame += at;
    run.keys += at;
    return run;
}
DEVICE u32 block_of(const Run &run, u32 column) { return column >> run.log_runs; }

// Unit is one piece of work; every kernel says how it reads it.
struct Unit {
    u32 kind, prime, out, a, b, c, list, count, words, galois;
    u64 factor, companion;
};

// A vector with this bit is one of the constants, and none stands for no vector.
constexpr u32 constant_bit = 1u << 31;
constexpr u32 none = ~0u;

DEVICE const u64 *vector(const Run &run, u32 v) {
    if (v & constant_bit) return run.constants + (u64(v & ~constant_bit) << run.log_n);
    return run.frame + (u64(v) << run.log_n);
}

DEVICE u64 *target(const Run &run, u32 v) { return run.frame + (u64(v) << run.log_n); }

DEVICE u64 high_word(u64 a, u64 b) { return u64(u128(a) * b >> 64); }

DEVICE u64 less(u64 x, u64 q) { return x >= q ? x - q : x; }

// times_lazy returns x*w modulo q in [0, 2q), for any x.
DEVICE u64 times_lazy(u64 x, Root r, u64 q) { return x * r.w - high_word(x, r.companion) * q; }

DEVICE u64 times(u64 x, Root r, u64 q) { return less(times_lazy(x, r, q), q); }

// reduce_lazy returns x modulo q in [0, 2q), for any x.
DEVICE u64 reduce_lazy(u64 x, const Prime &p) { return x - high_word(x, p.one) * p.q; }

DEVICE u64 reduce(u64 x, const Prime &p) { return less(reduce_lazy(x, p), p.q); }

// reduce_wide_lazy returns x modulo q in [0, 2q), for any x.
DEVICE u64 reduce_wide_lazy(u128 x, const Prime &p) {
    const u64 high = u64(x >> 64), low = u64(x);
    const u128 mid = u128(low) * p.barrett_high, cross = u128(high) * p.barrett_low;
    const u128 rest = u128(u64(mid)) + u64(cross) + high_word(low, p.barrett_low);
    const u64 estimate =
        high * p.barrett_high + u64(mid >> 64) + u64(cross >> 64) + u64(rest >> 64);
    return low - estimate * p.q;
}

DEVICE u64 reduce_wide(u128 x, const Prime &p) { return less(reduce_wide_lazy(x, p), p.q); }
