#include "brain.h"
#include <math.h>

static double root(double v) { return sqrt(v); }
static double ramp(double v) { return v > 0 ? v : 0; }

void brain_encode(void) {}
void brain_decode(void) {}

void brain_infer(void) {
    const brain_vector x = brain_input("x");
    const int64_t w = brain_fixed(0.2, 2);
    brain_output("mean", brain_dot(x, brain_constant((int64_t[]){w, w, w, w, w}, 5, 2)));

    const brain_vector a = brain_dot(x, brain_constant((int64_t[]){1, 0, 0, 0, 0}, 5, 0));
    const brain_vector b = brain_dot(x, brain_constant((int64_t[]){0, 1, 0, 0, 0}, 5, 0));
    const brain_series first = brain_approximate(root, 0, 100, 7);
    brain_output("root", brain_evaluate(a, &first));

    const brain_series second = brain_approximate(ramp, -100, 100, 15);
    brain_output("max", brain_add(b, brain_evaluate(brain_sub(a, b), &second)));
}
