// The part of the C SDK that a Brain is linked with; brain.h explains it.
#include "brain.h"

// What the host keeps of an error message.
enum { message_bytes = 512 };

static bool failed;

int32_t brain_length(const char *text) {
    int32_t n = 0;
    while (text[n] != 0) {
        n++;
    }
    return n;
}

bool brain_failed(void) { return failed; }

void brain_fail(const char *text) {
    if (failed) {
        return;
    }
    failed = true;
    int32_t length = brain_length(text);
    if (length > message_bytes) {
        length = message_bytes;
        while (length > 0 && ((unsigned char)text[length] & 0xc0) == 0x80) {
            length--; // not within a character
        }
    }
    cerberus1_fail(text, length);
}

// Appends to a message what fits, and returns its new length.
static int32_t append(char *message, int32_t used, const char *text) {
    for (int32_t i = 0; text[i] != 0 && used < message_bytes; i++) {
        message[used++] = text[i];
    }
    message[used] = 0;
    return used;
}

bool brain_check(const char *function, const char *subject, int64_t result) {
    static const char *const names[] = BRAIN_ERRNO_NAMES;
    if (result >= 0) {
        return true;
    }
    const int64_t known = sizeof names / sizeof names[0];
    char message[message_bytes + 1];
    int32_t used = append(message, 0, function);
    if (subject != NULL) {
        used = append(message, used, " \"");
        used = append(message, used, subject);
        used = append(message, used, "\"");
    }
    used = append(message, used, ": ");
    append(message, used, -result < known ? names[-result] : "unknown");
    brain_fail(message);
    return false;
}

int32_t brain_end_text(const char *function, const char *name, char *buffer, int32_t size,
                       int32_t result) {
    int32_t length = result;
    if (result == -BRAIN_ERRNO_ABSENT) {
        length = -1;
    } else if (!brain_check(function, name, result)) {
        length = 0;
    }
    if (size > 0) {
        buffer[length < 0 ? 0 : length < size ? length : size - 1] = 0;
    }
    return length;
}

int64_t brain_fixed(double value, int32_t frac) {
    const double limit = 9223372036854775808.0; // 2^63
    if (frac < 0 || frac > BRAIN_FRAC_BITS_MAX) {
        brain_check("constant", NULL, -BRAIN_ERRNO_RANGE);
        return 0;
    }
    const double scaled = value * (double)((int64_t)1 << frac); // exact: a power of two
    if (!(scaled > -limit && scaled < limit)) {                 // also refuses NaN
        brain_check("constant", NULL, -BRAIN_ERRNO_RANGE);
        return 0;
    }
    const int64_t whole = (int64_t)scaled; // towards zero
    const double rest = scaled - (double)whole;
    if (rest > 0.5 || (rest == 0.5 && whole % 2 != 0)) {
        return whole + 1;
    }
    if (rest < -0.5 || (rest == -0.5 && whole % 2 != 0)) {
        return whole - 1;
    }
    return whole;
}

// Returns the cosine of an angle from 0 to pi, by Taylor's series.
static double cosine(double x) {
    double sum = 1;
    for (int k = 32; k > 0; k -= 2) {
        sum = 1 - sum * x * x / (k * (k - 1));
    }
    return sum;
}

// Sets t to the Chebyshev polynomials at y.
static void basis(double *t, double y, int32_t degree) {
    t[0] = 1, t[1] = y;
    for (int32_t k = 2; k <= degree; k++) {
        t[k] = 2 * y * t[k - 1] - t[k - 2];
    }
}

brain_series brain_approximate(double (*f)(double), double low, double high, int32_t degree) {
    enum { nodes = 512, checks = 4096 };
    brain_series s = {.low = brain_fixed(low, 30), .high = brain_fixed(high, 30)};
    if (degree < 1 || degree > BRAIN_POLY_DEGREE_MAX) {
        brain_fail("brain_approximate: the degree must be from 1 to 63");
        return s;
    }
    s.low -= s.low * 0x1p-30 > low, s.high += s.high * 0x1p-30 < high, s.degree = degree;
    const double half = ((double)s.high - s.low) * 0x1p-31, middle = s.low * 0x1p-30 + half;
    double c[BRAIN_POLY_DEGREE_MAX + 1] = {0}, t[BRAIN_POLY_DEGREE_MAX + 1];
    for (int j = 0; j < nodes; j++) {
        basis(t, cosine(3.141592653589793 * (j + 0.5) / nodes), degree);
        const double value = f(middle + half * t[1]);
        for (int32_t k = 0; k <= degree; k++) {
            c[k] += value * t[k] * (k == 0 ? 1 : 2) / nodes;
        }
    }
    for (int32_t k = 0; k <= degree; k++) {
        s.coefficients[k] = brain_fixed(c[k], 30);
    }
    for (int j = 0; j <= checks; j++) {
        const double x = j < checks ? low + (high - low) * j / checks : high;
        double rest = f(x);
        basis(t, (x - middle) / half, degree);
        for (int32_t k = 0; k <= degree; k++) {
            rest -= s.coefficients[k] * 0x1p-30 * t[k];
        }
        if (rest > s.error || -rest > s.error || rest != rest) {
            s.error = rest < 0 ? -rest : rest;
        }
    }
    return s;
}

static bool run(void (*entry)(void)) {
    failed = false;
    entry();
    return !failed;
}

bool brain_run_encode(void) { return run(brain_encode); }
bool brain_run_infer(void) { return run(brain_infer); }
bool brain_run_decode(void) { return run(brain_decode); }

#ifdef __wasm__
// The exports that the host looks for. That the marker is there says which ABI the module was built
// for.
#define EXPORT(name) __attribute__((export_name(#name)))

EXPORT(cerberus_abi_v1) void brain_export_marker(void) {}
EXPORT(encode) void brain_export_encode(void) { brain_run_encode(); }
EXPORT(infer) void brain_export_infer(void) { brain_run_infer(); }
EXPORT(decode) void brain_export_decode(void) { brain_run_decode(); }

// What a compiler may call although there is no library. A library that is linked comes first.
#define WEAK __attribute__((weak))

void *memcpy(void *restrict to, const void *restrict from, size_t n);
void *memmove(void *to, const void *from, size_t n);
void *memset(void *to, int value, size_t n);
int memcmp(const void *a, const void *b, size_t n);

WEAK void *memcpy(void *restrict to, const void *restrict from, size_t n) {
    return memmove(to, from, n);
}

WEAK void *memmove(void *to, const void *from, size_t n) {
    unsigned char *t = to;
    const unsigned char *f = from;
    if (t < f) {
        for (size_t i = 0; i < n; i++) {
            t[i] = f[i];
        }
    } else {
        while (n-- > 0) {
            t[n] = f[n];
        }
    }
    return to;
}

WEAK void *memset(void *to, int value, size_t n) {
    unsigned char *t = to;
    for (size_t i = 0; i < n; i++) {
        t[i] = (unsigned char)value;
    }
    return to;
}

WEAK int memcmp(const void *a, const void *b, size_t n) {
    const unsigned char *x = a, *y = b;
    for (size_t i = 0; i < n; i++) {
        if (x[i] != y[i]) {
            return x[i] < y[i] ? -1 : 1;
        }
    }
    return 0;
}

#include "math.h"

// The natural logarithm of 2, in two parts. Multiples of the first by an exponent are exact.
static const double ln2_high = 0x1.62e42feep-1, ln2_low = 0x1.a39ef35793c76p-33;

typedef union {
    uint64_t bits;
    double number;
} word;

static double two_to(int n) { return (word){(uint64_t)(n + 1023) << 52}.number; }

// With x = n ln 2 + r, the result is 2^n times Taylor's series of r.
WEAK double exp(double x) {
    if (!(fabs(x) < 750)) {
        return x < 0 ? 0 : x * INFINITY;
    }
    const int n = (int)round(x / ln2_high);
    const double r = x - n * ln2_high - n * ln2_low;
    double sum = 1;
    for (int k = 14; k > 0; k--) {
        sum = 1 + sum * r / k;
    }
    return sum * two_to(n / 2) * two_to(n - n / 2);
}

// With x = 2^n m and m near 1, the result is n ln 2 plus the series of 2 artanh((m - 1)/(m + 1)).
WEAK double log(double x) {
    if (!(x > 0 && x < INFINITY)) {
        return x == 0 ? -INFINITY : x < 0 ? NAN : x;
    }
    const int shift = x < 1 ? 64 : -64; // It avoids subnormal and infinite numbers.
    x *= two_to(shift);
    const int n = (int)((word){.number = x * sqrt(2)}.bits >> 52) - 1023;
    const double m = x * two_to(-n), z = (m - 1) / (m + 1);
    double sum = 0;
    for (int k = 23; k > 0; k -= 2) {
        sum = 2.0 / k + z * z * sum;
    }
    return (n - shift) * ln2_high + (z * sum + (n - shift) * ln2_low);
}

WEAK double pow(double x, double y) {
    const bool whole = y == floor(y);
    if (whole && fabs(y) <= 64) { // Products keep powers such as 10^2 exact.
        double product = 1;
        for (int k = 0; k < fabs(y); k++) {
            product *= x;
        }
        return y < 0 ? 1 / product : product;
    }
    if (x < 0 && x > -INFINITY && !whole) {
        return NAN;
    }
    const double size = fabs(x) == 1 ? 1 : exp(y * log(fabs(x)));
    return whole && y / 2 != floor(y / 2) ? __builtin_copysign(size, x) : size;
}
#endif
