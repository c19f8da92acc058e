// The number-theoretic transform, in two passes over the vector. With N = 2^l, the first pass of the
// forward transform does the first ceil(l/2) layers, whose operands are N >> ceil(l/2) apart
// (columns), and the second one the others, within pieces that lie together (rows). The inverse goes
// the other way round. A thread has sixteen residues in registers, and the threads of a block
// exchange them once in the middle of a pass.
//
// A piece of 2^L residues is transformed like a polynomial whose first root is `root`: layer m
// multiplies by roots[(root << m) + i]. That holds for pieces of pieces, too.
#pragma once

#include "arithmetic.h"

// held is the number of residues that a thread has. A tile has those of a team: more for columns, so
// that what lies together in memory is read together.
constexpr u32 held = 16, log_columns = 11, log_rows = 10;
static_assert(threads * held == 1u << log_columns, "a thread holds 16 residues of the tile");

// padded keeps threads whose residues are 16 apart out of the same bank of shared memory.
DEVICE u32 padded(u32 i) { return i + (i >> 4); }

constexpr u32 columns_words = 17u << (log_columns - 4), rows_words = 17u << (log_rows - 4);

// batch is the number of residues that a thread asks the memory for at once where it does not have
// all of its own in registers.
constexpr u32 batch = 8;

// carried is that number where it takes more registers, as to carry integers to another prime.
constexpr u32 carried = 4;

// Pass says where the residues of a block are: pieces of 2^L residues, of which the block has
// 1 << log_pieces. Residue j of piece c is at memory(j, c) of the vector and at shared(j, c) of the
// tile. Its layers are done in two groups, the upper ones, of which there may be one more, and the
// lower ones.
template <int L, bool columns>
struct Pass {
    u32 log_n, log_pieces, first;

    MEMBER Pass(u32 log_n, u32 block) : log_n(log_n) {
        constexpr u32 log_tile = columns ? log_columns : log_rows;
        log_pieces = (log_n < log_tile ? log_n : log_tile) - L;
        first = block << log_pieces;
    }
    MEMBER u32 size() const { return 1u << (log_pieces + L); }
    // busy is the number of threads of a team that have something to do.
    MEMBER u32 busy() const { return size() / held; }
    MEMBER u32 memory(u32 j, u32 c) const {
        return columns ? (j << (log_n - L)) + first + c : ((first + c) << L) + j;
    }
    MEMBER u32 shared(u32 j, u32 c) const {
        return padded(columns ? (j << log_pieces) + c : (c << L) + j);
    }
    // root is that of a piece.
    MEMBER u32 root(u32 c) const { return columns ? 1 : (1u << (log_n - L)) + first + c; }
};

// each_group calls f for what a thread does of the upper or the lower layers of a pass: groups of 2^K
// residues, whose rows are row(group, i), with their piece. Neighbours get what lies together.
template <bool upper, int L, bool columns, class F>
DEVICE void each_group(const Pass<L, columns> &pass, u32 t, F f) {
    constexpr int K = upper ? (L + 1) / 2 : L / 2;
    const u32 busy = pass.size() / held;
    if (t >= busy) return;
    KEEP_LOOP
    for (u32 n = t; n < pass.size() >> K; n += busy) {
        if (columns) {
            f(n >> pass.log_pieces, n & ((1u << pass.log_pieces) - 1));
        } else {
            f(n & ((1u << (L - K)) - 1), n >> (L - K));
        }
    }
}

template <bool upper, int L>
DEVICE u32 row(u32 group, u32 i) {
    return upper ? group + (i << L / 2) : (group << L / 2) + i;
}

// forward_layers does the upper or the lower layers of a pass on what get(row, piece) returns, and
// hands the results to put(row, piece, x). read tells that the residues come from elsewhere.
template <class A, bool upper, int L, bool columns, class Get, class Put>
DEVICE void forward_layers(const Pass<L, columns> &pass, const Prime &p, u32 t, bool read, Get get,
                           Put put) {
    constexpr int K = upper ? (L + 1) / 2 : L / 2;
    each_group<upper>(pass, t, [&](u32 group, u32 c) {
        typename A::Value x[1 << K];
        UNROLL
        for (u32 i = 0; i < 1 << K; i++) x[i] = get(row<upper, L>(group, i), c);
        const u32 root = pass.root(c);
        A::template forward<K>(x, p, upper ? root : (root << (L + 1) / 2) + group, read);
        UNROLL
        for (u32 i = 0; i < 1 << K; i++) put(row<upper, L>(group, i), c, x[i]);
    });
}

// inverse_layers undoes them; the lower ones come first.
template <class A, bool upper, int L, bool columns, class Get, class Put>
DEVICE void inverse_layers(const Pass<L, columns> &pass, const Prime &p, u32 t, Get get, Put put) {
    constexpr int K = upper ? (L + 1) / 2 : L / 2;
    each_group<upper>(pass, t, [&](u32 group, u32 c) {
        typename A::Value x[1 << K];
        UNROLL
        for (u32 i = 0; i < 1 << K; i++) x[i] = get(row<upper, L>(group, i), c);
        const u32 root = pass.root(c);
        A::template inverse<K>(x, p, upper ? root : (root << (L + 1) / 2) + group, upper ? L / 2 : 0);
        UNROLL
        for (u32 i = 0; i < 1 << K; i++) put(row<upper, L>(group, i), c, x[i]);
    });
}

// GET and PUT are the ends of these functions in the tile and in a vector.
#define GET_TILE [&](u32 j, u32 c) { return A::value(tile[pass.shared(j, c)]); }
#define PUT_TILE [&](u32 j, u32 c, typename A::Value x) { tile[pass.shared(j, c)] = A::bits(x); }
#define GET_MEMORY [&](u32 j, u32 c) { return A::value(from[pass.memory(j, c)]); }
#define PUT_MEMORY [&](u32 j, u32 c, typename A::Value x) { out[pass.memory(j, c)] = A::bits(x); }

// each_batch calls f for the residues of a thread in a piece of memory, count at once: at(i), which f
// is given, tells their places, neighbours in neighbouring threads.
template <u32 count, class P, class F>
DEVICE void each_batch(const P &pass, u32 t, F f) {
    if (t >= pass.busy()) return;
    KEEP_LOOP
    for (u32 n = 0; n < held; n += count) f([&](u32 i) { return t + (n + i) * pass.busy(); });
}

// Where the forward transform gets its residues from: a vector; one whose residues modulo another
// prime stand for integers, negative from the edge on; or integers whose residues modulo several
// primes were prepared for that.
enum Source : u32 { from_vector, from_centred, from_prepared };

// The unit of forward_first: kind is the source, a the vector. from_centred has the edge in factor
// and minus the other prime in companion. from_prepared has count vectors in lists, modulo as many
// primes from c on, and in words a factor for each, then that of the product of the primes, and a
// term.
//
// With y the prepared residues, D the product of the primes q and v the sum of y/q rounded down, the
// integer is the sum of y*D/q, minus v*D, minus floor(D/2). The reference estimates v with floats:
// a division, then a sum, both to nearest. Where the sum is further than 2^-40 from an integer any
// estimate gives the same v, elsewhere estimated() does as the reference does.
DEVICE u64 estimated(const Run &run, const Unit &unit, u32 at) {
    double sum = 0;
    KEEP_LOOP
    for (u32 i = 0; i < unit.count; i++) {
        const u64 y = vector(run, run.lists[unit.list + i])[at];
        sum += double(y) / double(run.primes[unit.c + i].q);
    }
    return u64(sum);
}

// extended puts some of these integers modulo p into the tile: number i is at(i) of the vectors and
// to(i) of the tile.
template <class A, class At, class To>
DEVICE void extended(const Run &run, const Unit &unit, const Prime &p, u64 *tile, At at, To to) {
    const Root *by = reinterpret_cast<const Root *>(run.words + unit.words);
    typename A::Value x[carried];
    typename A::Share share[carried];
    UNROLL
    for (u32 n = 0; n < carried; n++) x[n] = 0, share[n] = {};
    KEEP_LOOP
    for (u32 i = 0; i < unit.count; i++) {
        const u64 *from = vector(run, run.lists[unit.list + i]);
        const Prime &prime = run.primes[unit.c + i];
        const Root factor = root_at(by, i);
        u64 y[carried];
        UNROLL
        for (u32 n = 0; n < carried; n++) y[n] = from[at(n)];
        UNROLL
        for (u32 n = 0; n < carried; n++) {
            A::share(share[n], A::read(y[n]), prime);
            x[n] += A::term(A::read(y[n]), factor, p);
        }
        if (i % 8 == 7) {
            UNROLL
            for (u32 n = 0; n < carried; n++) x[n] = A::settled(x[n], p);
        }
    }
    const Root product = root_at(by, unit.count);
    const typename A::Value term = A::read(constant_word(&by[unit.count + 1].w));
    u32 unsure = 0;
    UNROLL
    for (u32 n = 0; n < carried; n++) {
        unsure |= u32(A::unsure(share[n])) << n;
        // Those that are not sure wait in the tile.
        const typename A::Value off = A::term(A::whole(share[n]), product, p) + term;
        tile[to(n)] = A::bits(A::unsure(share[n]) ? x[n] : A::settled(x[n] + off, p));
    }
    KEEP_LOOP
    for (u32 n = 0; unsure >> n != 0; n++) {
        if ((unsure >> n & 1) == 0) continue;
        const typename A::Value v = A::read(estimated(run, unit, at(n)));
        tile[to(n)] = A::bits(A::settled(A::value(tile[to(n)]) + A::term(v, product, p) + term, p));
    }
}

// centred does so with integers that the residues modulo one prime stand for.
template <class A, class At, class To>
DEVICE void centred(const Run &run, const Unit &unit, const Prime &p, u64 *tile, At at, To to) {
    const u64 *from = vector(run, unit.a);
    u64 x[carried];
    UNROLL
    for (u32 n = 0; n < carried; n++) x[n] = from[at(n)];
    UNROLL
    for (u32 n = 0; n < carried; n++) {
        const u64 r = less(reduce(x[n], p) + (x[n] >= unit.factor ? unit.companion : 0), p.q);
        tile[to(n)] = A::bits(A::read(r));
    }
}

// forward_first writes to out what forward_second or gadget go on with.
template <class A, int L>
DEVICE void forward_first_pass(const Run &run, const Unit &unit, u32 block, u64 *tile) {
    const Pass<L, true> pass(run.log_n, block);
    const Prime &p = run.primes[unit.prime];
    EACH_THREAD(t) {
        if (unit.kind == from_vector) {
            const u64 *from = vector(run, unit.a);
            forward_layers<A, true>(
                pass, p, t, true, [&](u32 j, u32 c) { return A::read(from[pass.memory(j, c)]); },
                PUT_TILE);
        } else {
            // This is long code: once is enough. A thread reads what it wrote.
            each_group<true>(pass, t, [&](u32 group, u32 c) {
                KEEP_LOOP
                for (u32 i = 0; i < 1 << (L + 1) / 2; i += carried) {
                    const auto at = [&](u32 n) { return pass.memory(row<true, L>(group, i + n), c); };
                    const auto to = [&](u32 n) { return pass.shared(row<true, L>(group, i + n), c); };
                    if (unit.kind == from_centred) {
                        centred<A>(run, unit, p, tile, at, to);
                    } else {
                        extended<A>(run, unit, p, tile, at, to);
                    }
                }
            });
            forward_layers<A, true>(pass, p, t, true, GET_TILE, PUT_TILE);
        }
    }
    BARRIER;
    EACH_THREAD(t) {
        u64 *out = target(run, unit.out);
        forward_layers<A, false>(pass, p, t, false, GET_TILE, PUT_MEMORY);
    }
}

// What happens to transformed residues x: they are written to out; or (a - x) * factor is, plus c if
// there is one, at the place where the automorphism of 1/galois puts it unless that is 0.
enum Sink : u32 { to_vector, to_quotient };

// turned returns where the automorphism of 1/galois puts a position; it stays if that is 0.
DEVICE u32 turned(const Run &run, const Unit &unit, u32 at) {
    if (unit.galois == 0) return at;
    // Position i holds the value at psi^(2*rev(i)+1).
    const u32 exponent = (reversed(at) >> (32 - run.log_n)) * 2 + 1;
    const u32 moved = (exponent * unit.galois & ((2u << run.log_n) - 1)) >> 1;
    return reversed(moved) >> (32 - run.log_n);
}

// forward_rows ends the transform of the rows of `from` in the tile, up to the reduction.
template <class A, int L>
DEVICE void forward_rows(const Pass<L, false> &pass, const Prime &p, const u64 *from, u64 *tile,
                         u32 t, bool upper) {
    if (upper) {
        forward_layers<A, true>(pass, p, t, false, GET_MEMORY, PUT_TILE);
    } else {
        forward_layers<A, false>(pass, p, t, false, GET_TILE, PUT_TILE);
    }
}

// forward_second reads b, which forward_first wrote; kind is the sink.
template <class A, int L>
DEVICE void forward_second_pass(const Run &run, const Unit &unit, u32 block, u64 *tile) {
    const Pass<L, false> pass(run.log_n, block);
    const Prime &p = run.primes[unit.prime];
    EACH_THREAD(t) { forward_rows<A>(pass, p, vector(run, unit.b), tile, t, true); }
    BARRIER;
    EACH_THREAD(t) { forward_rows<A>(pass, p, nullptr, tile, t, false); }
    BARRIER;
    EACH_THREAD(t) {
        u64 *out = target(run, unit.out);
        const u32 first = block * pass.size();
        const u64 *a = vector(run, unit.a), *c = vector(run, unit.c == none ? unit.a : unit.c);
        const Root by = {unit.factor, unit.companion};
        each_batch<batch>(pass, t, [&](auto at) {
            u64 x[batch], y[batch];
            if (unit.kind == to_quotient) {
                UNROLL
                for (u32 n = 0; n < batch; n++) x[n] = a[first + at(n)], y[n] = c[first + at(n)];
            }
            UNROLL
            for (u32 n = 0; n < batch; n++) {
                const u64 r = A::reduced(A::value(tile[padded(at(n))]), p);
                if (unit.kind == to_vector) {
                    out[first + at(n)] = r;
                    continue;
                }
                x[n] = times(x[n] + p.q - r, by, p.q);
                if (unit.c != none) x[n] = less(x[n] + y[n], p.q);
                out[turned(run, unit, first + at(n))] = x[n];
            }
        });
    }
}

// multiply_ciphertexts multiplies count residues of two ciphertexts, those at(n): lists has a0, a1,
// b0, b1 and the three results. The last one goes to put(n, x), too.
template <class A, u32 count, class At, class Put>
DEVICE void multiply_ciphertexts(const Run &run, const Unit &unit, const Prime &p, At at, Put put) {
    const u32 *list = run.lists + unit.list;
    u64 x[4][count];
    UNROLL
    for (u32 i = 0; i < 4; i++) {
        const u64 *from = vector(run, list[i]);
        UNROLL
        for (u32 n = 0; n < count; n++) x[i][n] = from[at(n)];
    }
    UNROLL
    for (u32 i = 0; i < 3; i++) {
        u64 *out = target(run, list[4 + i]);
        UNROLL
        for (u32 n = 0; n < count; n++) {
            typename A::Sum sum = A::plus(0, A::read(x[i / 2][n]), x[2 + (i + 1) / 2][n], p);
            if (i == 1) sum = A::plus(sum, A::read(x[1][n]), x[2][n], p);
            const u64 r = A::total(sum, p);
            out[at(n)] = r;
            if (i == 2) put(n, r);
        }
    }
}

// What inverse_first transforms: a vector, or the last component of a product.
enum Subject : u32 { of_vector, of_product };

// inverse_first writes to out what inverse_second goes on with. kind is what it transforms, the vector
// a or what multiply_ciphertexts() makes.
template <class A, int L>
DEVICE void inverse_first_pass(const Run &run, const Unit &unit, u32 block, u64 *tile) {
    const Pass<L, false> pass(run.log_n, block);
    const Prime &p = run.primes[unit.prime];
    EACH_THREAD(t) {
        const u32 first = block * pass.size();
        if (unit.kind == of_product) {
            each_batch<carried>(pass, t, [&](auto at) {
                multiply_ciphertexts<A, carried>(
                    run, unit, p, [&](u32 n) { return first + at(n); },
                    [&](u32 n, u64 x) { tile[padded(at(n))] = A::bits(A::read(x)); });
            });
        } else {
            const u64 *from = vector(run, unit.a) + first;
            each_batch<batch>(pass, t, [&](auto at) {
                u64 x[batch];
                UNROLL
                for (u32 n = 0; n < batch; n++) x[n] = from[at(n)];
                UNROLL
                for (u32 n = 0; n < batch; n++) tile[padded(at(n))] = A::bits(A::read(x[n]));
            });
        }
    }
    BARRIER;
    EACH_THREAD(t) { inverse_layers<A, false>(pass, p, t, GET_TILE, PUT_TILE); }
    BARRIER;
    EACH_THREAD(t) {
        u64 *out = target(run, unit.out);
        inverse_layers<A, true>(pass, p, t, GET_TILE, PUT_MEMORY);
    }
}

// inverse_second ends the transform of out in place: residues are multiplied by factor, which has 1/N
// in it, and the first one of words is added.
template <class A, int L>
DEVICE void inverse_second_pass(const Run &run, const Unit &unit, u32 block, u64 *tile) {
    const Pass<L, true> pass(run.log_n, block);
    const Prime &p = run.primes[unit.prime];
    u64 *out = target(run, unit.out);
    EACH_THREAD(t) {
        inverse_layers<A, false>(
            pass, p, t,
            [&](u32 j, u32 c) { return A::again(A::value(out[pass.memory(j, c)]), p); }, PUT_TILE);
    }
    BARRIER;
    EACH_THREAD(t) {
        const Root by = {unit.factor, unit.companion};
        const u64 term = constant_word(run.words + unit.words);
        inverse_layers<A, true>(pass, p, t, GET_TILE, [&](u32 j, u32 c, typename A::Value x) {
            out[pass.memory(j, c)] = less(A::scaled(x, by, p) + term, p.q);
        });
    }
}
