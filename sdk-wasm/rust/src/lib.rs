//! The Rust SDK for Brains: the WebAssembly modules that cerberus runs on encrypted data.
//!
//! A Brain is a type with three methods, each run alone, in a sandbox that is thrown away
//! afterwards:
//!
//! - [`Brain::encode`] runs on the client: it turns the request into the numbers of the input
//!   vectors, which the client then encrypts;
//! - [`Brain::infer`] runs on the node: it records a Program, the graph of operations on vectors
//!   that nobody but the client can read. A [`Vector`] is a name for a node of that graph; there is
//!   no value behind it, so `infer` cannot look at data, only say what to do;
//! - [`Brain::decode`] runs on the client: it turns the decrypted output vectors into an answer.
//!
//! ```
//! use cerberus_brain::{serve, Answer, Brain, Encoder, Graph, Outputs, Request, Result};
//!
//! struct Scorer;
//!
//! impl Brain for Scorer {
//!     fn encode(&self, request: &Request, encoder: &Encoder) -> Result {
//!         let age = request.number("age")?.ok_or("age: it is missing")?;
//!         Ok(encoder.put("x", 0, &[age / 100.0])?)
//!     }
//!
//!     fn infer(&self, graph: &Graph) -> Result {
//!         let x = graph.input("x")?;
//!         let product = graph.dot(x, graph.fixed(20, &[0.5])?)?;
//!         Ok(graph.output("score", product)?)
//!     }
//!
//!     fn decode(&self, outputs: &Outputs, answer: &Answer) -> Result {
//!         Ok(answer.number("score", outputs.values("score")?[0])?)
//!     }
//! }
//!
//! serve!(Scorer);
//! ```
//!
//! # Errors
//!
//! Every call returns a [`HostError`], which `?` hands on. The entry point may return any other
//! error, too, also a text: for `encode` it is shown to who asks, as a mistake in the request. The
//! text of a panic is in the run's log.
//!
//! # Tests
//!
//! `cerberus brain check --data` runs a table through the built module. For unit tests, [`testing`]
//! asks a Brain with `cargo test`, but executes neither forests nor the graph of a language Brain.
//!
//! # Caveats
//!
//! `infer` must depend on nothing but the public arguments ([`arg`]): the node runs it at
//! registration and again for every task, and refuses a Program that differs.
//!
//! The standard library is there, but a Brain has no clock, no files, no threads and no network:
//! what needs them returns an error or panics.

mod abi_gen;
mod call;
mod decode;
mod encode;
mod graph;
mod language;
mod series;

// Both have the same functions: in a module they are its imports, elsewhere those of a test.
#[cfg(target_arch = "wasm32")]
#[path = "host_gen.rs"]
mod host;
#[cfg(not(target_arch = "wasm32"))]
#[path = "host_clear.rs"]
mod host;

#[cfg(not(target_arch = "wasm32"))]
pub mod testing;

pub use abi_gen::*;
pub use call::{arg, log, Error, HostError, Result};
pub use decode::{Answer, Outputs};
pub use encode::{Encoder, Request};
pub use graph::{Constant, Graph, Operand, Vector};
pub use language::{Activation, Message, Pooling, Role};
pub use series::{approximate, Series};

/// What an author writes.
pub trait Brain {
    /// Fills the input vectors of one request; elements never put are zero.
    fn encode(&self, request: &Request, encoder: &Encoder) -> Result;
    /// Records the Program for the run's public arguments.
    fn infer(&self, graph: &Graph) -> Result;
    /// Makes the answer from the decrypted output vectors.
    fn decode(&self, outputs: &Outputs, answer: &Answer) -> Result;
}

/// Makes a [`Brain`] the one of this module: it exports what the host looks for.
#[macro_export]
macro_rules! serve {
    ($brain:expr) => {
        #[cfg(target_arch = "wasm32")]
        const _: () = {
            // That it is there says which ABI the module was built for.
            #[export_name = "cerberus_abi_v1"]
            extern "C" fn marker() {}

            // The host reuses an instance only if a run did not grow its memory, so the heap gets
            // its first pages here.
            #[export_name = "_initialize"]
            extern "C" fn initialize() {
                drop(::std::hint::black_box(Vec::<u8>::with_capacity(1 << 16)))
            }

            #[export_name = "encode"]
            extern "C" fn encode() {
                $crate::run::encode(&$brain)
            }

            #[export_name = "infer"]
            extern "C" fn infer() {
                $crate::run::infer(&$brain)
            }

            #[export_name = "decode"]
            extern "C" fn decode() {
                $crate::run::decode(&$brain)
            }
        };
    };
}

/// What [`serve`] exports; authors have no use for it.
#[cfg(target_arch = "wasm32")]
#[doc(hidden)]
pub mod run;
