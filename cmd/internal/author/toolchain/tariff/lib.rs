//! A motor tariff. Its code is public, and the rates in rules.json are secret.

use cerberus_brain::{serve, Answer, Brain, Encoder, Graph, Outputs, Request, Result};

// `cerberus brain build` generates this module from rules.json.
#[rustfmt::skip]
mod rules_gen;

struct Tariff;

/// Returns a field that the manifest requires.
fn number(request: &Request, field: &str) -> Result<f64> {
    Ok(request.number(field)?.ok_or("a number is missing")?)
}

impl Brain for Tariff {
    /// Derives the columns of the rules from the request.
    fn encode(&self, request: &Request, encoder: &Encoder) -> Result {
        let (power, weight) = (number(request, "power")?, number(request, "weight")?);
        let row = rules_gen::Row {
            age: number(request, "age")?,
            fuel: request.text("fuel")?.unwrap_or_default(),
            // Without the 1e-9, an exact 100 could become 99.999... and then 99.
            kw_per_tonne: (1000.0 * power / weight + 1e-9).floor(),
            claims: request.number("claims")?,
        };
        rules_gen::encode(encoder, row)
    }

    fn infer(&self, graph: &Graph) -> Result {
        rules_gen::infer(graph)
    }

    /// Multiplies the rate by the sum insured, which never leaves the client.
    fn decode(&self, outputs: &Outputs, answer: &Answer) -> Result {
        let sum_insured = number(&outputs.request(), "sum_insured")?;
        Ok(answer.number("premium", rules_gen::result(outputs)? * sum_insured)?)
    }
}

serve!(Tariff);
