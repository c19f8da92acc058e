use cerberus_brain::{approximate, serve, Answer, Brain, Encoder, Graph, Outputs, Request, Result};

struct Rounding;

impl Brain for Rounding {
    fn encode(&self, _: &Request, _: &Encoder) -> Result {
        Ok(())
    }

    fn infer(&self, g: &Graph) -> Result {
        let x = g.input("x")?;
        g.output("mean", g.dot(x, g.fixed(2, &[0.2; 5])?)?)?;

        let a = g.dot(x, g.constant(0, &[1, 0, 0, 0, 0])?)?;
        let b = g.dot(x, g.constant(0, &[0, 1, 0, 0, 0])?)?;
        let root = approximate(f64::sqrt, 0.0, 100.0, 7);
        g.output("root", g.evaluate(a, &root)?)?;

        let ramp = approximate(|v| v.max(0.0), -100.0, 100.0, 15);
        g.output("max", g.add(b, g.evaluate(g.sub(a, b)?, &ramp)?)?)?;
        Ok(())
    }

    fn decode(&self, _: &Outputs, _: &Answer) -> Result {
        Ok(())
    }
}

serve!(Rounding);
