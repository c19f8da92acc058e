// This file replaces brain.c in a probe; probe.go explains probes.
#undef brain_fixed
#undef brain_constant
#undef brain_chebyshev
#undef brain_evaluate
#include "brain.c"

// brain_fixed returns a bare integer. A probe returns a ticket instead, for which probe_constant
// finds the unrounded number. Arithmetic on a ticket, other than negation, gives a Program that the
// build does not recognise, so it cannot cause a false warning.
enum { probe_numbers_max = 1 << 18 };
static const int64_t probe_first = 0x15eed5eed5eed5ed, probe_stride = 0x10000019;

// Each number is in units of its constant's last bit.
static double probe_numbers[probe_numbers_max];
static int64_t probe_count;

int64_t probe_fixed(double value, int32_t frac) {
    const int64_t rounded = brain_fixed(value, frac);
    if (brain_failed()) {
        return rounded;
    }

    const double scaled = value * (double)((int64_t)1 << frac);
    if (scaled == (double)rounded) {
        return rounded;
    }
    if (probe_count == probe_numbers_max) {
        brain_fail("too many calls of brain_fixed");
        return rounded;
    }

    probe_numbers[probe_count] = scaled;
    return probe_first + probe_stride * probe_count++;
}

// Sets number to what an integer stands for, and reports whether it is a ticket.
static bool probe_redeem(int64_t integer, double *number) {
    const uint64_t size = integer < 0 ? -(uint64_t)integer : (uint64_t)integer;
    const uint64_t offset = size - probe_first;
    if (offset % probe_stride != 0 || offset / probe_stride >= (uint64_t)probe_count) {
        *number = (double)integer;
        return false;
    }

    *number = probe_numbers[offset / probe_stride] * (integer < 0 ? -1 : 1);
    return true;
}

brain_vector probe_constant(const int64_t *values, int32_t count, int32_t frac) {
    static int64_t finer[probe_numbers_max];

    bool rounded = false;
    double number, largest = 0;
    for (int32_t i = 0; i < count; i++) {
        rounded |= probe_redeem(values[i], &number);
        largest = __builtin_fabs(number) > largest ? __builtin_fabs(number) : largest;
    }
    if (!rounded || count > probe_numbers_max) {
        return brain_constant(values, count, frac);
    }

    int32_t more = 0;
    for (; frac + more < BRAIN_FRAC_BITS_MAX && largest < 0x1p60; largest *= 2) {
        more++;
    }
    for (int32_t i = 0; i < count; i++) {
        probe_redeem(values[i], &number);
        finer[i] = brain_fixed(number, more);
    }
    return brain_constant(finer, count, frac + more);
}

// Returns the integer that brain_fixed would have returned in place of a ticket.
static int64_t probe_rounded(int64_t integer) {
    double number;
    return probe_redeem(integer, &number) ? brain_fixed(number, 0) : integer;
}

brain_vector probe_chebyshev(brain_vector a, brain_vector c, int64_t low, int64_t high,
                             int32_t frac) {
    return brain_chebyshev(a, c, probe_rounded(low), probe_rounded(high), frac);
}

brain_vector probe_evaluate(brain_vector a, const brain_series *s) {
    const double error = s->error < 0x1p20 ? s->error : 0x1p20;
    const brain_vector c = probe_constant(s->coefficients, s->degree + 1, 30);
    const int64_t high = probe_rounded(s->high) + (int64_t)(error * 0x1p30);
    return brain_chebyshev(a, c, probe_rounded(s->low), high, 30);
}
