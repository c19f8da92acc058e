// A small Brain: it scores three numbers against public weights. It has no medical meaning.
//
// Build it, and test it without encryption:
//
//   cerberus brain build .
//   cerberus brain check scorer.wasm --data rows.csv
//
// sdk/brain.h explains all functions.
#include "brain.h"

// Scales each number to about one; what the request leaves out stays zero.
void brain_encode(void) {
    static const char *const keys[] = {"age", "dose", "pressure"};
    int given = 0;
    for (int i = 0; i < 3; i++) {
        double number;
        if (brain_request_number_in("features", keys[i], &number)) {
            number /= 100;
            brain_put("x", i, &number, 1);
            given++;
        }
    }
    if (given == 0) {
        brain_fail("features: give at least one of age, dose, pressure");
    }
}

// Records w.x + b.
void brain_infer(void) {
    brain_vector x = brain_input("x");
    brain_vector weights = brain_model("weights", 0, 3);
    brain_vector product = brain_dot(x, weights);
    brain_vector bias = brain_model("bias", 0, 1);
    brain_output("score", brain_add(product, bias));
}

// Compares the score with zero.
void brain_decode(void) {
    double score;
    brain_result("score", &score, 1);
    brain_label(score > 0 ? "high" : "low");
    brain_number("score", score);
}
