//! The Brain of ../main.go in Rust.

use cerberus_brain::{
    serve, Activation, Answer, Brain, Encoder, Graph, Message, Outputs, Pooling, Request, Result,
    Role, Vector,
};

const LAYERS: usize = 2;
const WIDTH: usize = 32;
const HIDDEN: usize = 48;
const HEAD_SIZE: usize = 16;
const QUERIES: usize = 4 * HEAD_SIZE;
const KEYS: usize = 2 * HEAD_SIZE;
const VOCABULARY: usize = 259;

const BOS: u32 = 256;
const START_OF_TURN: u32 = 257;
const END_OF_TURN: u32 = 258;

fn tokenise(text: &str) -> Vec<u32> {
    text.bytes().map(u32::from).collect()
}

fn linear(g: &Graph, name: &str, x: Vector, rows: usize, cols: usize) -> Result<Vector> {
    Ok(g.matvec(g.model(name, 0, rows * cols)?, x, rows, cols)?)
}

fn norm(g: &Graph, name: &str, x: Vector) -> Result<Vector> {
    let x = g.norm(x, WIDTH, false, 1e-6)?;
    Ok(g.add(x, g.mul_plain(x, g.model(name, 0, WIDTH)?)?)?)
}

struct Gemma;

impl Brain for Gemma {
    fn encode(&self, request: &Request, encoder: &Encoder) -> Result {
        let m = Message::read(request)?;
        let mut before = if m.first { vec![BOS] } else { vec![] };
        if m.role != Role::Close {
            before.push(START_OF_TURN);
            before.extend(tokenise(match m.role {
                Role::System | Role::User => "user\n",
                _ => "model\n",
            }));
        }
        let after: &[u32] = match m.role {
            Role::Open => &[],
            _ => &[END_OF_TURN, b'\n' as u32],
        };
        Ok(m.put(encoder, &before, &tokenise(&m.text), after)?)
    }

    fn infer(&self, g: &Graph) -> Result {
        let angles: Vec<f64> = (0..HEAD_SIZE / 2)
            .map(|i| 10000f64.powf(-2.0 * i as f64 / HEAD_SIZE as f64))
            .collect();
        let (positions, frequencies) = (g.input("positions")?, g.fixed(30, &angles)?);

        let table = g.model("embedding", 0, VOCABULARY * WIDTH)?;
        let mut x = g.embed(table, g.input("tokens")?)?;
        x = g.mul_plain(x, g.fixed(30, &[(WIDTH as f64).sqrt()])?)?;
        for i in 0..LAYERS {
            let name = |part: &str| format!("{i}.{part}");
            let normed = norm(g, &name("norm1"), x)?;
            let qkv = linear(g, &name("qkv"), normed, QUERIES + 2 * KEYS, WIDTH)?;
            let q = g.rotary(g.slice(qkv, 0, QUERIES)?, positions, frequencies)?;
            let k = g.rotary(g.slice(qkv, QUERIES, KEYS)?, positions, frequencies)?;
            let v = g.slice(qkv, QUERIES + KEYS, KEYS)?;
            let attended = g.attention(q, k, v, HEAD_SIZE, true)?;
            x = g.add(x, linear(g, &name("out"), attended, WIDTH, QUERIES)?)?;

            let normed = norm(g, &name("norm2"), x)?;
            let up = linear(g, &name("up"), normed, 2 * HIDDEN, WIDTH)?;
            let gate = g.activation(g.slice(up, 0, HIDDEN)?, Activation::GeluTanh)?;
            let gated = g.mul(gate, g.slice(up, HIDDEN, HIDDEN)?)?;
            x = g.add(x, linear(g, &name("down"), gated, WIDTH, HIDDEN)?)?;
        }
        let last = norm(g, "norm", g.pool(x, Pooling::Last)?)?;
        Ok(g.output("logits", linear(g, "embedding", last, VOCABULARY, WIDTH)?)?)
    }

    fn decode(&self, _: &Outputs, _: &Answer) -> Result {
        Ok(())
    }
}

serve!(Gemma);
