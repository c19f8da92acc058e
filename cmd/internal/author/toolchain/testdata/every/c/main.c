// What go/main.go does, in C.
#include "brain.h"

static const char *const outputs[] = {
    "scaled", "square", "turned", "layer", "pair", "cubic", "series", "dot", "curves",
};

void brain_encode(void) {
    char note[2001];
    int32_t length = brain_request_text("note", note, sizeof note);
    if (length >= 0) {
        const double values[] = {length / 2000.0, 0.5};
        brain_put("s", 1, values, 2);
    }
    double level;
    if (brain_request_number("level", &level)) {
        brain_put("s", 0, &level, 1);
        brain_put_key("c", 0, 1);
        brain_put("c", 2, &level, 1);
    }
    double second, on;
    if (brain_request_number_in("pair", "1", &second)) {
        brain_request_number("on", &on);
        second *= on;
        brain_put("s", 3, &second, 1);
    }
}

static double curve(double x) { return 1 / (9 + x); }

void brain_infer(void) {
    char mode[65];
    brain_vector s = brain_input("s");
    brain_vector c = brain_input("c");
    brain_arg("mode", mode, sizeof mode);
    if (mode[0] == 'l') {
        s = brain_add(s, s);
    }
    const int64_t rounded[] = {
        brain_fixed(0.5, 3), brain_fixed(-0.25, 3), brain_fixed(0.0625, 3), brain_fixed(1.5, 3),
    };
    static const int64_t integers[] = {1, -2, 3, 4}, counted[] = {1, 2, 3, 4, 5, 6, 7, 8};
    brain_vector half = brain_constant(rounded, 4, 3);
    brain_vector ints = brain_constant(integers, 4, 2);
    brain_vector matrix = brain_model("matrix", 0, 4);
    brain_output("scaled", brain_mul_plain(s, half));
    brain_output("square", brain_sum(brain_mul(s, s)));
    brain_output("turned", brain_rotate(brain_neg(s), -1));
    brain_output("layer", brain_matvec(brain_constant(counted, 8, 2), s, 2, 4));
    brain_output("pair", brain_matmul(matrix, s, 2, 2, 2));
    const brain_series fit = brain_approximate(curve, -4.1, 4.1, 3);
    brain_vector fitted = brain_evaluate(s, &fit);
    fitted = brain_add(fitted, brain_constant((int64_t[4]){brain_fixed(fit.error, 20)}, 4, 20));
    brain_output("cubic", brain_sub(brain_add(brain_poly(s, ints), fitted), fitted));
    brain_output("series", brain_chebyshev(s, half, -9, 8, 1));
    brain_vector product = brain_dot(c, brain_constant(counted, 3, 0));
    brain_output("dot", brain_sub(product, brain_constant(counted, 1, 1)));
    static const int64_t table[] = {1, 2, 3, 4, 5, 6, 7, 8, -1, -2, -3, -4};
    brain_output("curves", brain_curves(s, brain_constant(table, 12, 2), 4));
}

void brain_decode(void) {
    for (int i = 0; i < 9; i++) {
        double values[4], total = 0;
        int32_t length = brain_result(outputs[i], values, 4);
        for (int k = 0; k < length; k++) {
            total += (k + 1) * values[k];
        }
        brain_number(outputs[i], total);
    }
    char mode[65], line[70] = "mode ";
    int32_t length = brain_arg("mode", mode, sizeof mode);
    for (int i = 0; i <= length; i++) {
        line[5 + i] = mode[i];
    }
    brain_log(line);
    brain_label(mode);
}
