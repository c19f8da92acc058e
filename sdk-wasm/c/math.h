// The part of <math.h> that the C SDK provides. exp and log have a relative error below 1e-15, and
// pow below 1e-12.
#ifndef __wasm__
#include_next <math.h>
#elif !defined(BRAIN_MATH_H)
#define BRAIN_MATH_H

#define NAN __builtin_nan("")
#define INFINITY __builtin_inf()
#define isnan(x) __builtin_isnan(x)

static inline double fabs(double x) { return __builtin_fabs(x); }
static inline double sqrt(double x) { return __builtin_sqrt(x); }
static inline double floor(double x) { return __builtin_floor(x); }
static inline double ceil(double x) { return __builtin_ceil(x); }

static inline double round(double x) {
    const double whole = __builtin_trunc(x);
    return whole + __builtin_copysign(fabs(x - whole) >= 0.5, x);
}

double exp(double x);
double log(double x);
double pow(double x, double y);

#endif
