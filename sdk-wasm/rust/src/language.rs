//! The messages and the graph operations of language Brains. docs/ABI.md has the rules.

use crate::call::{check, fit};
use crate::{host, Constant, Encoder, Graph, HostError, Request, Result, Vector};

/// The function of [`Graph::activation`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Activation {
    /// x * sigmoid(x).
    Silu = 0,
    /// x times the normal distribution function of x.
    Gelu = 1,
    /// GELU approximated with tanh, as in GPT-2.
    GeluTanh = 2,
    /// max(x, 0).
    Relu = 3,
    /// The hyperbolic tangent.
    Tanh = 4,
}

/// How [`Graph::pool`] reduces the rows of the live slots.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Pooling {
    /// The row of the first live slot.
    First = 0,
    /// The row of the last live slot.
    Last = 1,
    /// The mean of the rows of all live slots.
    Mean = 2,
}

/// The operations that only a language Brain can use. Its vectors have one row of numbers for each
/// slot of the context until they are pooled. It can also use `input`, `constant`, `fixed`,
/// `model`, `add`, `mul`, `mul_plain`, `matvec` and `output`.
impl Graph {
    /// Returns the row of table, a whole rows8 tensor, that each slot of the input ids selects.
    pub fn embed(&self, table: Constant, ids: Vector) -> Result<Vector, HostError> {
        check("embed", "", host::embed(table.0, ids.0)).map(Vector)
    }

    /// Returns RMSNorm without weights of each run of group numbers, or LayerNorm if centred.
    pub fn norm(
        &self,
        a: Vector,
        group: usize,
        centred: bool,
        epsilon: f64,
    ) -> Result<Vector, HostError> {
        let group = fit("norm", "", group)?;
        check("norm", "", host::norm(a.0, group, centred.into(), epsilon)).map(Vector)
    }

    /// Applies the rotary position embedding. With n frequencies, a head has 2n numbers, and
    /// numbers i and i + n are rotated by the slot's position times frequency i.
    pub fn rotary(
        &self,
        a: Vector,
        positions: Vector,
        frequencies: Constant,
    ) -> Result<Vector, HostError> {
        check("rotary", "", host::rotary(a.0, positions.0, frequencies.0)).map(Vector)
    }

    /// Returns scaled dot-product attention over the live slots; if causal, only over those up to
    /// the query's. k and v may have fewer heads than q.
    pub fn attention(
        &self,
        q: Vector,
        k: Vector,
        v: Vector,
        head_size: usize,
        causal: bool,
    ) -> Result<Vector, HostError> {
        let head_size = fit("attention", "", head_size)?;
        let result = host::attention(q.0, k.0, v.0, head_size, causal.into());
        check("attention", "", result).map(Vector)
    }

    /// Applies a function to every number of a.
    pub fn activation(&self, a: Vector, kind: Activation) -> Result<Vector, HostError> {
        check("activation", "", host::activation(a.0, kind as i32)).map(Vector)
    }

    /// Returns count numbers of each row of a, starting at the offset from.
    pub fn slice(&self, a: Vector, from: usize, count: usize) -> Result<Vector, HostError> {
        let (from, count) = (fit("slice", "", from)?, fit("slice", "", count)?);
        check("slice", "", host::slice(a.0, from, count)).map(Vector)
    }

    /// Reduces the rows of the live slots to one. The output must be computed from pooled values.
    pub fn pool(&self, a: Vector, kind: Pooling) -> Result<Vector, HostError> {
        check("pool", "", host::pool(a.0, kind as i32)).map(Vector)
    }
}

/// The role of a [`Message`]. A Brain with a task other than chat sees only `User`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    /// Instructions for the model.
    System,
    /// A message of the user.
    User,
    /// An earlier answer.
    Assistant,
    /// Requests the tokens that precede a generated answer.
    Open,
    /// Requests the tokens that follow a generated answer, starting with its end token.
    Close,
}

/// The request of a language Brain: one message of a conversation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Message {
    /// Selects the template around the text.
    pub role: Role,
    /// Text that resembles a special token must be encoded as ordinary text.
    pub text: String,
    /// Set for the first message, whose tokens include the start of the conversation.
    pub first: bool,
    /// The number of tokens that the message may have.
    pub slots: usize,
}

impl Message {
    /// Returns the message that `encode` was called for.
    pub fn read(request: &Request) -> Result<Message> {
        let role = match request.text("role")?.as_deref() {
            Some("system") => Role::System,
            Some("user") => Role::User,
            Some("assistant") => Role::Assistant,
            Some("open") => Role::Open,
            Some("close") => Role::Close,
            _ => return Err("the message has an unknown role".into()),
        };
        Ok(Message {
            role,
            text: request.text("text")?.unwrap_or_default(),
            first: request.number("first")? == Some(1.0),
            slots: request.number("slots")?.unwrap_or(0.0) as usize,
        })
    }

    /// Writes the tokens of the message: text, between the template's tokens before and after. If
    /// they exceed the slots, it drops the end of text and reports the truncation to the host.
    pub fn put(
        &self,
        encoder: &Encoder,
        before: &[u32],
        text: &[u32],
        after: &[u32],
    ) -> Result<(), HostError> {
        let room = self.slots.saturating_sub(before.len() + after.len());
        let tokens = before.iter().chain(text.iter().take(room)).chain(after);
        // A slot holds its token plus one, because 0 marks a dead slot.
        let mut values: Vec<f64> = tokens.map(|token| f64::from(*token) + 1.0).collect();
        if text.len() > room {
            values.push(1.0); // any token beyond the slots signals truncation
        }
        values.truncate(self.slots + 1);
        encoder.put("tokens", 0, &values)
    }
}
