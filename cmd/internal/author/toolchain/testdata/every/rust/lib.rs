//! What go/main.go does, in Rust.

use cerberus_brain::{arg, log, serve, Answer, Brain, Encoder, Graph, Outputs, Request, Result};

const OUTPUTS: [&str; 9] = [
    "scaled", "square", "turned", "layer", "pair", "cubic", "series", "dot", "curves",
];

struct Every;

impl Brain for Every {
    fn encode(&self, request: &Request, encoder: &Encoder) -> Result {
        if let Some(note) = request.text("note")? {
            encoder.put("s", 1, &[note.len() as f64 / 2000.0, 0.5])?;
        }
        if let Some(level) = request.number("level")? {
            encoder.put("s", 0, &[level])?;
            encoder.put_key("c", 0, 1)?;
            encoder.put("c", 2, &[level])?;
        }
        if let Some(second) = request.number_in("pair", "1")? {
            let on = request.number("on")?.unwrap_or(0.0);
            encoder.put("s", 3, &[second * on])?;
        }
        Ok(())
    }

    fn infer(&self, g: &Graph) -> Result {
        let (mut s, c) = (g.input("s")?, g.input("c")?);
        if arg("mode")? == "loud" {
            s = g.add(s, s)?;
        }
        let half = g.fixed(3, &[0.5, -0.25, 0.0625, 1.5])?;
        let ints = g.constant(2, &[1, -2, 3, 4])?;
        let matrix = g.model("matrix", 0, 4)?;
        g.output("scaled", g.mul_plain(s, half)?)?;
        g.output("square", g.sum(g.mul(s, s)?)?)?;
        g.output("turned", g.rotate(g.neg(s)?, -1)?)?;
        let layer = g.constant(2, &[1, 2, 3, 4, 5, 6, 7, 8])?;
        g.output("layer", g.matvec(layer, s, 2, 4)?)?;
        g.output("pair", g.matmul(matrix, s, 2, 2, 2)?)?;
        let fit = cerberus_brain::approximate(|x| 1.0 / (9.0 + x), -4.1, 4.1, 3);
        let fitted = g.evaluate(s, &fit)?;
        let fitted = g.add(fitted, g.fixed(20, &[fit.error, 0.0, 0.0, 0.0])?)?;
        g.output("cubic", g.sub(g.add(g.poly(s, ints)?, fitted)?, fitted)?)?;
        g.output("series", g.chebyshev(s, half, -9, 8, 1)?)?;
        let product = g.dot(c, g.constant(0, &[1, 2, 3])?)?;
        g.output("dot", g.sub(product, g.constant(1, &[1])?)?)?;
        let table = g.constant(2, &[1, 2, 3, 4, 5, 6, 7, 8, -1, -2, -3, -4])?;
        g.output("curves", g.curves(s, table, 4)?)?;
        Ok(())
    }

    fn decode(&self, outputs: &Outputs, answer: &Answer) -> Result {
        for name in OUTPUTS {
            let mut total = 0.0;
            for (i, value) in outputs.values(name)?.iter().enumerate() {
                total += (i + 1) as f64 * value;
            }
            answer.number(name, total)?;
        }
        log(&format!("mode {}", arg("mode")?));
        answer.label(&arg("mode")?)?;
        Ok(())
    }
}

serve!(Every);

#[cfg(test)]
mod tests {
    use super::*;
    use cerberus_brain::testing::Question;

    /// The host of tests computes what `cerberus brain check` answers to the same request.
    #[test]
    fn clear_host() {
        let reply = Question::new()
            .input("s", 4)
            .input("c", 3)
            .tensor("matrix", &[0.5, 1.0, -0.25, 2.0])
            .arg("mode", "loud")
            .number("level", -0.75)
            .text("note", &"é".repeat(700))
            .ask(&Every)
            .unwrap();
        let want = [
            -1.45, 5.21, -5.2, 5.025, 7.375, 12.34, -1.588, -2.75, -13.0420,
        ];
        for (name, want) in OUTPUTS.iter().zip(want) {
            let got = reply.numbers[*name];
            assert!((got - want).abs() < 1e-3, "{name}: {got}, want {want}");
        }
        assert_eq!(
            (reply.label.as_str(), reply.log.as_str()),
            ("loud", "mode loud\n")
        );
    }
}
