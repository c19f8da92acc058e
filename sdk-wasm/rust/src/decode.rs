//! What `decode` reads and makes.

use crate::call::check;
use crate::{host, HostError, Request, Result};

/// The decrypted output vectors.
pub struct Outputs(pub(crate) ());

impl Outputs {
    /// Returns the request, since `decode` shares no memory with `encode`. Reading it is an error
    /// for a detached task and a language Brain.
    pub fn request(&self) -> Request {
        Request(())
    }

    /// Returns the output vector of that name. Its numbers are approximate: compare with a margin.
    pub fn values(&self, name: &str) -> Result<Vec<f64>, HostError> {
        let length = check("result", name, host::result(name, &mut []))?;
        let mut values = vec![0.0; length as usize];
        check("result", name, host::result(name, &mut values))?;
        Ok(values)
    }
}

/// The answer.
pub struct Answer(pub(crate) ());

impl Answer {
    /// Sets the answer's label, one of the manifest's; it can be set once.
    pub fn label(&self, label: &str) -> Result<(), HostError> {
        check("answer_label", label, host::answer_label(label)).map(drop)
    }

    /// Sets the answer's text, for a Brain whose manifest has the task "text". It can be set once,
    /// and has at most the manifest's max_bytes.
    pub fn text(&self, text: &str) -> Result<(), HostError> {
        check("answer_label", "", host::answer_label(text)).map(drop)
    }

    /// Adds a finite number to the answer; a classifier's is called "confidence". A name can be
    /// used once, and an answer has at most 64 numbers.
    pub fn number(&self, name: &str, value: f64) -> Result<(), HostError> {
        check("answer_number", name, host::answer_number(name, value)).map(drop)
    }
}
