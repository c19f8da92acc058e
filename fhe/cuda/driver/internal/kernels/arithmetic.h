// Two ways to compute modulo a prime: with words, and with floats.
#pragma once

#include "modular.h"

// Words computes a transform with 64-bit integers. GPUs for games are faster at that.
struct Words {
    typedef u64 Value;
    MEMBER static Value value(u64 bits) { return bits; }
    MEMBER static u64 bits(Value x) { return x; }
    MEMBER static Value read(u64 x) { return x; }

    // forward does K layers on 2^K residues. Each lets them grow by 2q: from 3q on, 16 layers leave
    // them below 2^56.
    template <int K>
    MEMBER static void forward(Value *x, const Prime &p, u32 root, bool) {
        UNROLL
        for (int m = 0; m < K; m++) {
            const int span = 1 << (K - m - 1);
            UNROLL
            for (int b = 0; b < 1 << m; b++) {
                const Root w = root_at(p.forward, (root << m) + b);
                UNROLL
                for (int i = 0; i < span; i++) {
                    const u64 left = x[2 * b * span + i];
                    const u64 right = times_lazy(x[(2 * b + 1) * span + i], w, p.q);
                    x[2 * b * span + i] = left + right;
                    x[(2 * b + 1) * span + i] = left + 2 * p.q - right;
                }
            }
        }
    }

    // inverse undoes them. Each layer doubles the bound of the residues. A pass begins below 2q, and
    // has done `done` layers.
    template <int K>
    MEMBER static void inverse(Value *x, const Prime &p, u32 root, int done) {
        UNROLL
        for (int m = K - 1; m >= 0; m--) {
            const int span = 1 << (K - m - 1);
            const u64 bound = 2 * p.q << (done + K - 1 - m);
            UNROLL
            for (int b = 0; b < 1 << m; b++) {
                const Root w = root_at(p.inverse, (root << m) + b);
                UNROLL
                for (int i = 0; i < span; i++) {
                    const u64 left = x[2 * b * span + i], right = x[(2 * b + 1) * span + i];
                    x[2 * b * span + i] = left + right;
                    x[(2 * b + 1) * span + i] = times_lazy(left + bound - right, w, p.q);
                }
            }
        }
    }

    // again brings residues back to where a pass begins.
    MEMBER static Value again(Value x, const Prime &p) { return reduce_lazy(x, p); }
    MEMBER static u64 reduced(Value x, const Prime &p) { return reduce(x, p); }
    MEMBER static u64 scaled(Value x, Root by, const Prime &p) { return times(x, by, p.q); }

    // term is a product to be added up, of a residue modulo any prime; settled ends such a sum.
    MEMBER static Value term(Value x, Root by, const Prime &p) { return times_lazy(x, by, p.q); }
    MEMBER static Value settled(Value x, const Prime &p) { return reduce_lazy(x, p); }

    // Share is a sum of x/q, in units of 2^-64; see extended().
    struct Share {
        u64 part, whole;
    };
    MEMBER static void share(Share &s, Value x, const Prime &from) {
        const u64 more = x * from.barrett_high + high_word(x, from.barrett_low);
        s.part += more;
        s.whole += s.part < more;
    }
    MEMBER static bool unsure(const Share &s) { return s.part + (1 << 24) < 1 << 25; }
    MEMBER static Value whole(const Share &s) { return s.whole; }

    // Sum is one of products of two residues modulo the same prime, of which there may be many.
    typedef u128 Sum;
    MEMBER static Sum plus(Sum s, Value x, u64 y, const Prime &) { return s + u128(x) * y; }
    MEMBER static Sum shrunk(Sum s, const Prime &) { return s; }
    MEMBER static u64 total(Sum s, const Prime &p) { return reduce_wide(s, p); }
};

// Floats computes it with 64-bit floats, which hold integers below 2^53 and products in two parts: x*w
// is h + l, and k of the multiples of q come off. All of that is exact as long as x lies between -4q
// and 4q, because q is below 2^50 and w/q at most 1/2; the product then lies between -5q/8 and 5q/8.
// GPUs for computing do as many of these as of other operations.
struct Floats {
    typedef double Value;
    MEMBER static Value value(u64 bits) { return __builtin_bit_cast(double, bits); }
    MEMBER static u64 bits(Value x) { return __builtin_bit_cast(u64, x); }

    // An integer below 2^52 becomes a float, and back, by its bits.
    static constexpr double exponent = 0x1p52, nearest = 0x1.8p52;
    MEMBER static Value read(u64 x) { return value(x | 0x4330000000000000) - exponent; }
    MEMBER static u64 write(Value x) { return bits(x + exponent) & 0xFFFFFFFFFFFFF; }

    // settle returns x modulo q between about -q/2 and q/2.
    MEMBER static Value settle(Value x, double q, double reciprocal) {
        const double k = fused(x, reciprocal, nearest) - nearest;
        return fused(-k, q, x);
    }
    MEMBER static Value product(Value x, Root r, double q) {
        const double w = value(r.w), h = x * w, l = fused(x, w, -h);
        const double k = fused(x, value(r.companion), nearest) - nearest;
        return fused(-k, q, h) + l;
    }

    // forward does up to 4 layers, each of which adds 5q/8 to the bound. Residues as they are read do
    // not have to be settled before.
    template <int K>
    MEMBER static void forward(Value *x, const Prime &p, u32 root, bool read) {
        const double q = read_prime(p), reciprocal = value(p.reciprocal);
        if (!read) {
            UNROLL
            for (int i = 0; i < 1 << K; i++) x[i] = settle(x[i], q, reciprocal);
        }
        UNROLL
        for (int m = 0; m < K; m++) {
            const int span = 1 << (K - m - 1);
            UNROLL
            for (int b = 0; b < 1 << m; b++) {
                const Root w = root_at(p.forward, (root << m) + b);
                UNROLL
                for (int i = 0; i < span; i++) {
                    const double left = x[2 * b * span + i];
                    const double right = product(x[(2 * b + 1) * span + i], w, q);
                    x[2 * b * span + i] = left + right;
                    x[(2 * b + 1) * span + i] = left - right;
                }
            }
        }
    }

    // inverse doubles the bound with each layer, so that residues are settled after every second one.
    template <int K>
    MEMBER static void inverse(Value *x, const Prime &p, u32 root, int) {
        const double q = read_prime(p), reciprocal = value(p.reciprocal);
        UNROLL
        for (int m = K - 1; m >= 0; m--) {
            const int span = 1 << (K - m - 1);
            if ((K - 1 - m) % 2 == 0) {
                UNROLL
                for (int i = 0; i < 1 << K; i++) x[i] = settle(x[i], q, reciprocal);
            }
            UNROLL
            for (int b = 0; b < 1 << m; b++) {
                const Root w = root_at(p.inverse, (root << m) + b);
                UNROLL
                for (int i = 0; i < span; i++) {
                    const double left = x[2 * b * span + i], right = x[(2 * b + 1) * span + i];
                    x[2 * b * span + i] = left + right;
                    x[(2 * b + 1) * span + i] = product(left - right, w, q);
                }
            }
        }
    }

    MEMBER static double read_prime(const Prime &p) { return read(p.q); }
    MEMBER static Value again(Value x, const Prime &) { return x; }
    MEMBER static u64 positive(Value x, double q) { return write(x < 0 ? x + q : x); }
    MEMBER static u64 reduced(Value x, const Prime &p) {
        const double q = read_prime(p);
        return positive(settle(x, q, value(p.reciprocal)), q);
    }
    MEMBER static u64 scaled(Value x, Root by, const Prime &p) {
        const double q = read_prime(p);
        return positive(product(settle(x, q, value(p.reciprocal)), by, q), q);
    }

    // A term lies between -5q/8 and 5q/8.
    MEMBER static Value term(Value x, Root by, const Prime &p) {
        return product(x, by, read_prime(p));
    }
    MEMBER static Value settled(Value x, const Prime &p) {
        return settle(x, read_prime(p), value(p.reciprocal));
    }

    typedef double Share;
    MEMBER static void share(Share &s, Value x, const Prime &from) {
        s = fused(x, value(from.reciprocal), s);
    }
    MEMBER static double jump(Share s) { return s + nearest - nearest; }
    MEMBER static bool unsure(Share s) {
        const double off = s - jump(s);
        return off < 0x1p-40 && off > -0x1p-40;
    }
    MEMBER static Value whole(Share s) {
        const double near = jump(s);
        return near > s ? near - 1 : near;
    }

    // Each product adds up to 3q/4 to the bound: eight of them are exact. Without a companion the
    // quotient is that of the rounded product.
    typedef double Sum;
    MEMBER static Sum plus(Sum s, Value x, u64 y, const Prime &p) {
        const double w = read(y), h = x * w, l = fused(x, w, -h);
        const double k = fused(h, value(p.reciprocal), nearest) - nearest;
        return s + (fused(-k, read_prime(p), h) + l);
    }
    MEMBER static Sum shrunk(Sum s, const Prime &p) { return settled(s, p); }
    MEMBER static u64 total(Sum s, const Prime &p) { return reduced(s, p); }
};
