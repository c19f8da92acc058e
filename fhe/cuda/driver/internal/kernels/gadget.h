// The product of digits with a key, between the transform of the digits and that of the result.
#pragma once

#include "transform.h"

// part is the number of residues that a thread of gadget multiplies at once.
constexpr u32 part = 2;

// multiplied does gadget's products for the residues i, i + by and so on of a block, up to part of
// them.
template <class A>
DEVICE void multiplied(const Run &run, const Unit &unit, const Prime &p, const u64 *key, u64 *tiles,
                       u32 first, u32 i, u32 by, u32 size) {
    typename A::Sum sums[part][2];
    UNROLL
    for (u32 n = 0; n < part; n++) sums[n][0] = sums[n][1] = 0;
    KEEP_LOOP
    for (u32 d = 0; d < unit.count; d++) {
        const u64 *ready = vector(run, run.lists[unit.list + d]) + first;
        const u64 *row = key + (u64(2 * d) << run.log_n), *other = row + (u64(1) << run.log_n);
        const bool here = d < teams_max && (unit.words >> d & 1);
        typename A::Value x[part];
        u64 y[part][2];
        UNROLL
        for (u32 n = 0; n < part; n++) {
            const u32 at = i + n * by < size ? i + n * by : i;
            y[n][0] = constant_word(row + at), y[n][1] = constant_word(other + at);
            x[n] = here ? A::settled(A::value(tiles[d * rows_words + padded(at)]), p)
                        : A::read(ready[at]);
        }
        UNROLL
        for (u32 n = 0; n < part; n++) {
            UNROLL
            for (u32 c = 0; c < 2; c++) {
                sums[n][c] = A::plus(sums[n][c], x[n], y[n][c], p);
                if (d % 8 == 7) sums[n][c] = A::shrunk(sums[n][c], p);
            }
        }
    }
    const Root factor = {unit.factor, unit.companion};
    UNROLL
    for (u32 n = 0; n < part; n++) {
        const u32 at = i + n * by;
        if (at >= size) break;
        u64 r[2] = {A::total(sums[n][0], p), A::total(sums[n][1], p)};
        if (unit.c != none) {
            r[0] = less(r[0] + times(vector(run, unit.c)[first + at], factor, p.q), p.q);
        }
        // Nobody else reads this place of the tiles.
        UNROLL
        for (u32 c = 0; c < 2; c++) {
            if (unit.a != 0) {
                tiles[c * rows_words + padded(at)] = A::bits(A::read(r[c]));
            } else {
                target(run, c == 0 ? unit.out : unit.b)[turned(run, unit, first + at)] = r[c];
            }
        }
    }
}

// gadget multiplies count digits, which lists has, by key number kind: out and b get the sums for
// its two components. Digits whose bit is set in words are as forward_first left them. c times factor
// is added to the first sum, unless there is none. Both go where turned() says; or, if a is set,
// through the first pass of the inverse transform.
template <class A, int L>
DEVICE void gadget_pass(const Run &run, const Unit &unit, u32 block, u32 teams, u64 *tiles) {
    const Pass<L, false> pass(run.log_n, block);
    const Prime &p = run.primes[unit.prime];
    const u32 *list = run.lists + unit.list;
    const u32 first = block * pass.size(), together = pass.busy() * teams;
    const u64 *key =
        run.keys[unit.kind] + (u64(unit.prime) * run.key_digits * 2 << run.log_n) + first;
    EACH_TEAM(g) {
        u64 *tile = tiles + g * rows_words;
        EACH_THREAD(t) {
            // The key comes from far away: a thread asks for one line of each vector, 16 words.
            KEEP_LOOP
            for (u32 v = g; v < 2 * unit.count && t < pass.busy(); v += teams) {
                soon(key + (u64(v) << run.log_n) + t * 16);
            }
            if (unit.words >> g & 1) {
                forward_rows<A>(pass, p, vector(run, list[g]), tile, t, true);
            }
        }
    }
    BARRIER;
    EACH_TEAM(g) EACH_THREAD(t) {
        if (unit.words >> g & 1) {
            forward_rows<A>(pass, p, nullptr, tiles + g * rows_words, t, false);
        }
    }
    BARRIER;
    EACH_TEAM(g) EACH_THREAD(t) {
        if (t < pass.busy()) {
            KEEP_LOOP
            for (u32 i = g * pass.busy() + t; i < pass.size(); i += part * together) {
                multiplied<A>(run, unit, p, key, tiles, first, i, together, pass.size());
            }
        }
    }
    if (unit.a == 0) return;
    BARRIER;
    EACH_TEAM(g) EACH_THREAD(t) {
        u64 *tile = tiles + g * rows_words;
        if (g < 2) inverse_layers<A, false>(pass, p, t, GET_TILE, PUT_TILE);
    }
    BARRIER;
    EACH_TEAM(g) EACH_THREAD(t) {
        u64 *tile = tiles + g * rows_words, *out = target(run, g == 0 ? unit.out : unit.b);
        if (g < 2) inverse_layers<A, true>(pass, p, t, GET_TILE, PUT_MEMORY);
    }
}
