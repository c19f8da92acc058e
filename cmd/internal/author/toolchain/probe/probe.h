// This file precedes each source of a probe in C; probe.go explains probes.
#include "brain.h"

int64_t probe_fixed(double value, int32_t frac);
brain_vector probe_constant(const int64_t *values, int32_t count, int32_t frac);
brain_vector probe_chebyshev(brain_vector a, brain_vector c, int64_t low, int64_t high,
                             int32_t frac);
brain_vector probe_evaluate(brain_vector a, const brain_series *s);

#define brain_fixed probe_fixed
#define brain_constant probe_constant
#define brain_chebyshev probe_chebyshev
#define brain_evaluate probe_evaluate
