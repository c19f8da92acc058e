// A motor tariff. Its code is public, and the rates in rules.json are secret.
#include "brain.h"
#include "rules_gen.h" // `cerberus brain build` generates it from rules.json.
#include <math.h>

// Returns a field of the request, or NAN if it is missing.
static double number(const char *field) {
    double v;
    return brain_request_number(field, &v) ? v : NAN;
}

// Derives the columns of the rules from the request.
void brain_encode(void) {
    char fuel[17];
    brain_request_text("fuel", fuel, sizeof fuel);
    rules_encode((rules_row){
        .age = number("age"),
        .fuel = fuel,
        // Without the 1e-9, an exact 100 could become 99.999... and then 99.
        .kw_per_tonne = floor(1000 * number("power") / number("weight") + 1e-9),
        .claims = number("claims"),
    });
}

void brain_infer(void) { rules_infer(); }

// Multiplies the rate by the sum insured, which never leaves the client.
void brain_decode(void) { brain_number("premium", rules_result() * number("sum_insured")); }
