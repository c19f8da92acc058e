// Points of the curve y^2 = x^3 + 3 of BN254 (G1), to which proofs commit. Coordinates are integers
// modulo its field prime in Montgomery form: times 2^256, in four words, lowest first.
#pragma once

#include "modular.h"

struct Field {
    u64 w[4];
};

// field_prime is the prime, field_inverse is -1/prime modulo 2^64.
#define FIELD_PRIME {0x3C208C16D87CFD47, 0x97816A916871CA8D, 0xB85045B68181585D, 0x30644E72E131A029}
constexpr u64 field_inverse = 0x87D20782E4866389;

DEVICE bool is_zero(const Field &a) { return (a.w[0] | a.w[1] | a.w[2] | a.w[3]) == 0; }

// minus_prime returns a, or a minus the prime if that is not negative.
DEVICE Field minus_prime(const Field &a) {
    constexpr u64 q[4] = FIELD_PRIME;
    Field r;
    u64 borrow = 0;
    UNROLL
    for (int i = 0; i < 4; i++) {
        const u128 d = u128(a.w[i]) - q[i] - borrow;
        r.w[i] = u64(d), borrow = u64(d >> 64) & 1;
    }
    return borrow ? a : r;
}

// The sum of two fits four words, because the prime has 254 bits.
DEVICE Field operator+(const Field &a, const Field &b) {
    Field r;
    u64 carry = 0;
    UNROLL
    for (int i = 0; i < 4; i++) {
        const u128 s = u128(a.w[i]) + b.w[i] + carry;
        r.w[i] = u64(s), carry = u64(s >> 64);
    }
    return minus_prime(r);
}

DEVICE Field operator-(const Field &a, const Field &b) {
    constexpr u64 q[4] = FIELD_PRIME;
    Field r;
    u64 borrow = 0, carry = 0;
    UNROLL
    for (int i = 0; i < 4; i++) {
        const u128 d = u128(a.w[i]) - b.w[i] - borrow;
        r.w[i] = u64(d), borrow = u64(d >> 64) & 1;
    }
    UNROLL
    for (int i = 0; i < 4; i++) {
        const u128 s = u128(r.w[i]) + (borrow ? q[i] : 0) + carry;
        r.w[i] = u64(s), carry = u64(s >> 64);
    }
    return r;
}

// The Montgomery product, one word of b after the other.
DEVICE Field operator*(const Field &a, const Field &b) {
    constexpr u64 q[4] = FIELD_PRIME;
    u64 t[5] = {0, 0, 0, 0, 0};
    UNROLL
    for (int i = 0; i < 4; i++) {
        u64 carry = 0;
        UNROLL
        for (int j = 0; j < 4; j++) {
            const u128 s = u128(a.w[j]) * b.w[i] + t[j] + carry;
            t[j] = u64(s), carry = u64(s >> 64);
        }
        t[4] += carry;
        const u64 m = t[0] * field_inverse;
        carry = u64((u128(m) * q[0] + t[0]) >> 64);
        UNROLL
        for (int j = 1; j < 4; j++) {
            const u128 s = u128(m) * q[j] + t[j] + carry;
            t[j - 1] = u64(s), carry = u64(s >> 64);
        }
        t[3] = t[4] + carry, t[4] = t[3] < carry;
    }
    return minus_prime({{t[0], t[1], t[2], t[3]}});
}

// Affine is a point that is not infinite, Point is (x/z^2, y/z^3), or infinite if z is 0.
struct Affine {
    Field x, y;
};
struct Point {
    Field x, y, z;
};

DEVICE Point doubled(const Point &p) {
    const Field a = p.x * p.x, b = p.y * p.y, c = b * b, s = p.x + b;
    const Field half = s * s - a - c, d = half + half, e = a + a + a;
    const Field c2 = c + c, c4 = c2 + c2, yz = p.y * p.z;
    Point r;
    r.x = e * e - d - d;
    r.y = e * (d - r.x) - c4 - c4;
    r.z = yz + yz;
    return r;
}

// joined ends an addition of points with the coordinates (x, y) and (x+h, y+r/2) over the common z.
DEVICE Point joined(const Field &x, const Field &y, const Field &h, const Field &r, const Field &z) {
    const Field h2 = h + h, i = h2 * h2, j = h * i, v = x * i, yj = y * j;
    Point out;
    out.x = r * r - j - v - v;
    out.y = r * (v - out.x) - yj - yj;
    out.z = z * h2;
    return out;
}

DEVICE Point operator+(const Point &p, const Affine &q) {
    constexpr Field one = {
        {0xD35D438DC58F0D9D, 0x0A78EB28F5C70B3D, 0x666EA36F7879462C, 0x0E0A77C19A07DF2F}};
    if (is_zero(p.z)) return {q.x, q.y, one};
    const Field zz = p.z * p.z, h = q.x * zz - p.x, half = q.y * p.z * zz - p.y;
    if (is_zero(h)) return is_zero(half) ? doubled(p) : Point{one, one, {{0, 0, 0, 0}}};
    return joined(p.x, p.y, h, half + half, p.z);
}

DEVICE Point operator+(const Point &p, const Point &q) {
    if (is_zero(p.z)) return q;
    if (is_zero(q.z)) return p;
    const Field pp = p.z * p.z, qq = q.z * q.z;
    const Field x = p.x * qq, y = p.y * q.z * qq, h = q.x * pp - x, half = q.y * p.z * pp - y;
    if (is_zero(h)) return is_zero(half) ? doubled(p) : Point{p.x, p.y, {{0, 0, 0, 0}}};
    return joined(x, y, h, half + half, p.z * q.z);
}

// together is the number of points that a thread multiplies.
constexpr u32 together = 8;

// An integer has places digits of place_bits bits. shifted has the digit 8 at every place: a number
// plus it has the digits of a number plus 8 each, which makes them signed.
constexpr u32 places = 16, place_bits = 4;
constexpr u64 shifted = 0x8888888888888888;

// multiples returns the sum of `together` points, from one point on, times the digits that their
// integers have at a place. table has 1 to 8 times each point. Integers lie between -2^62 and 2^62.
DEVICE Point multiples(const Affine *table, const u64 *integers, u32 from, u32 count, u32 place) {
    Point sum = {{{0, 0, 0, 0}}, {{0, 0, 0, 0}}, {{0, 0, 0, 0}}};
    KEEP_LOOP
    for (u32 i = from; i < from + together && i < count; i++) {
        const int digit = int((integers[i] + shifted) >> place * place_bits & 15) - 8;
        if (digit == 0) continue;
        Affine p = table[8 * i + (digit < 0 ? -digit : digit) - 1];
        if (digit < 0) p.y = Field{{0, 0, 0, 0}} - p.y;
        sum = sum + p;
    }
    return sum;
}
