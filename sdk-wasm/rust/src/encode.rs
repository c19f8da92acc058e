//! What `encode` reads and fills.

use crate::call::{check, fit, optional, read};
use crate::{host, HostError, Result};

/// The client's request, checked against the manifest before `encode` sees it: a field that is not
/// optional is there, in its declared type and bounds. A name that the manifest does not have, or a
/// field of another type, is an error.
pub struct Request(pub(crate) ());

impl Request {
    /// Returns a text or enum field, None if an optional one is absent.
    pub fn text(&self, field: &str) -> Result<Option<String>, HostError> {
        optional(read("request_text", field, |buffer| {
            host::request_text(field, buffer)
        }))
    }

    /// Returns a number field, None if an optional one is absent.
    pub fn number(&self, field: &str) -> Result<Option<f64>, HostError> {
        self.number_in(field, "")
    }

    /// Returns one key of a numbers field, None if the request left it out.
    pub fn number_in(&self, field: &str, key: &str) -> Result<Option<f64>, HostError> {
        let mut number = 0.0;
        let result = host::request_number(field, key, &mut number);
        Ok(optional(check("request_number", field, result))?.map(|_| number))
    }

    /// Reads up to 4096 numbers of a field in one call. Each key in `keys` ends with a zero byte,
    /// and `out` has an element for each. A number that the request leaves out becomes NaN. A
    /// module that calls it needs cluster level 8.
    pub fn numbers_in(&self, field: &str, keys: &str, out: &mut [f64]) -> Result<(), HostError> {
        let result = host::request_numbers(field, keys, out);
        check("request_numbers", field, result).map(|_| ())
    }
}

/// The input vectors. Their names, lengths and bounds come from the manifest; every element starts
/// as zero.
pub struct Encoder(pub(crate) ());

impl Encoder {
    /// Sets elements of an input vector, from offset on. A place outside the vector, a number that
    /// is not finite or one beyond the input's bound is an error.
    pub fn put(&self, input: &str, offset: usize, values: &[f64]) -> Result<(), HostError> {
        let offset = fit("encode_put", input, offset)?;
        check("encode_put", input, host::encode_put(input, offset, values)).map(drop)
    }

    /// Sets one element of a forest's input to a key. The key 0 stands for a missing value. A key
    /// of more than 32 bits takes two elements, the low bits first.
    pub fn put_key(&self, input: &str, element: usize, key: u32) -> Result<(), HostError> {
        self.put(input, element, &[f64::from(key) / 4294967296.0])
    }
}
