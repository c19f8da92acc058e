//! A small Brain: it scores three numbers against public weights. It has no medical meaning.
//!
//! Build it, and test it without encryption:
//!
//! ```sh
//! cerberus brain build .
//! cerberus brain check scorer.wasm --data rows.csv
//! ```
//!
//! `cargo doc --open` explains all functions.

use cerberus_brain::{serve, Answer, Brain, Encoder, Graph, Outputs, Request, Result};

struct Scorer;

impl Brain for Scorer {
    /// Scales each number to about one; what the request leaves out stays zero.
    fn encode(&self, request: &Request, encoder: &Encoder) -> Result {
        let mut given = 0;
        for (i, key) in ["age", "dose", "pressure"].iter().enumerate() {
            if let Some(number) = request.number_in("features", key)? {
                encoder.put("x", i, &[number / 100.0])?;
                given += 1;
            }
        }
        if given == 0 {
            return Err("features: give at least one of age, dose, pressure".into());
        }
        Ok(())
    }

    /// Records w.x + b.
    fn infer(&self, graph: &Graph) -> Result {
        let x = graph.input("x")?;
        let weights = graph.model("weights", 0, 3)?;
        let product = graph.dot(x, weights)?;
        let bias = graph.model("bias", 0, 1)?;
        graph.output("score", graph.add(product, bias)?)?;
        Ok(())
    }

    /// Compares the score with zero.
    fn decode(&self, outputs: &Outputs, answer: &Answer) -> Result {
        let score = outputs.values("score")?[0];
        answer.label(if score > 0.0 { "high" } else { "low" })?;
        answer.number("score", score)?;
        Ok(())
    }
}

serve!(Scorer);
