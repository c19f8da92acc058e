//! What `infer` records.

use crate::call::{check, fit};
use crate::{host, Errno, HostError, Result, FRAC_BITS_MAX};

/// An encrypted node of the Program. It has no value, only a type: a packing and a length.
#[derive(Clone, Copy, Debug)]
pub struct Vector(pub(crate) i64);

/// A public vector of the Program: numbers of the model, or of the code.
#[derive(Clone, Copy, Debug)]
pub struct Constant(pub(crate) i64);

/// A [`Vector`] or a [`Constant`].
pub trait Operand: sealed::Handle {}

impl Operand for Vector {}
impl Operand for Constant {}

mod sealed {
    pub trait Handle {
        fn handle(&self) -> i64;
    }

    impl Handle for super::Vector {
        fn handle(&self) -> i64 {
            self.0
        }
    }

    impl Handle for super::Constant {
        fn handle(&self) -> i64 {
            self.0
        }
    }
}

/// Records a Program. Each method appends one node; docs/ABI.md gives the rules on packing, length
/// and depth that the host checks.
pub struct Graph(pub(crate) ());

fn vector(function: &'static str, subject: &str, result: i64) -> Result<Vector, HostError> {
    check(function, subject, result).map(Vector)
}

impl Graph {
    /// Returns the encrypted input vector of that name.
    pub fn input(&self, name: &str) -> Result<Vector, HostError> {
        vector("input", name, host::input(name))
    }

    /// Makes a constant: element i is `values[i]` * 2^-frac, with frac from 0 to 60.
    pub fn constant(&self, frac: u32, values: &[i64]) -> Result<Constant, HostError> {
        let frac = fit("constant", "", frac as usize)?;
        check("constant", "", host::constant(values, frac)).map(Constant)
    }

    /// Makes a constant of numbers rounded to frac fractional bits, halves to even. The rounding is
    /// exact arithmetic, so it is the same on every machine. A number whose integer leaves 63 bits,
    /// or that is not finite, is an error.
    pub fn fixed(&self, frac: u32, values: &[f64]) -> Result<Constant, HostError> {
        let refused = || HostError {
            function: "constant",
            subject: String::new(),
            code: Errno::Range,
        };
        if frac as usize > FRAC_BITS_MAX {
            return Err(refused());
        }
        let scale = (1u64 << frac) as f64;
        let limit = (1u64 << 63) as f64;
        let integers: Option<Vec<i64>> = values
            .iter()
            .map(|value| (value * scale).round_ties_even())
            .map(|integer| (integer.abs() < limit).then_some(integer as i64))
            .collect();
        self.constant(frac, &integers.ok_or_else(refused)?)
    }

    /// Names count numbers of the model's tensor of that name, from offset on.
    pub fn model(&self, tensor: &str, offset: usize, count: usize) -> Result<Constant, HostError> {
        let (offset, count) = (fit("model", tensor, offset)?, fit("model", tensor, count)?);
        check("model", tensor, host::model(tensor, offset, count)).map(Constant)
    }

    /// Returns the element-wise sum; one of the operands may be a constant.
    pub fn add(&self, a: impl Operand, b: impl Operand) -> Result<Vector, HostError> {
        vector("add", "", host::add(a.handle(), b.handle()))
    }

    /// Returns the element-wise difference a - b; one of the operands may be a constant.
    pub fn sub(&self, a: impl Operand, b: impl Operand) -> Result<Vector, HostError> {
        vector("sub", "", host::sub(a.handle(), b.handle()))
    }

    /// Returns the element-wise product of two slot vectors.
    pub fn mul(&self, a: Vector, b: Vector) -> Result<Vector, HostError> {
        vector("mul", "", host::mul(a.0, b.0))
    }

    /// Returns the element-wise product of the slot vector a and a constant.
    pub fn mul_plain(&self, a: Vector, c: Constant) -> Result<Vector, HostError> {
        vector("mul_plain", "", host::mul_plain(a.0, c.0))
    }

    /// Returns -a.
    pub fn neg(&self, a: Vector) -> Result<Vector, HostError> {
        vector("neg", "", host::neg(a.0))
    }

    /// Turns the slot vector a left by that many places, cyclically within its period (the power of
    /// two at or above its length); by lies in [-period, period].
    pub fn rotate(&self, a: Vector, by: i32) -> Result<Vector, HostError> {
        vector("rotate", "", host::rotate(a.0, by))
    }

    /// Returns the sum of all elements of the slot vector a, a vector of length 1.
    pub fn sum(&self, a: Vector) -> Result<Vector, HostError> {
        vector("sum", "", host::sum(a.0))
    }

    /// Returns the inner product of a and a constant of the same length, a vector of length 1.
    pub fn dot(&self, a: Vector, c: Constant) -> Result<Vector, HostError> {
        vector("dot", "", host::dot(a.0, c.0))
    }

    /// Returns the product of the rows x cols matrix m, given row after row, and the slot vector a
    /// of length cols: a vector of length rows.
    pub fn matvec(
        &self,
        m: Constant,
        a: Vector,
        rows: usize,
        cols: usize,
    ) -> Result<Vector, HostError> {
        let (rows, cols) = (fit("matvec", "", rows)?, fit("matvec", "", cols)?);
        vector("matvec", "", host::matvec(m.0, a.0, rows, cols))
    }

    /// Returns the product of the rows x cols matrix m with the cols x batch matrix that the slot
    /// vector a holds: a vector of length rows * batch. All matrices are given row after row, so
    /// that a consists of batch interleaved vectors, a power of two.
    pub fn matmul(
        &self,
        m: Constant,
        a: Vector,
        rows: usize,
        cols: usize,
        batch: usize,
    ) -> Result<Vector, HostError> {
        let (rows, cols) = (fit("matmul", "", rows)?, fit("matmul", "", cols)?);
        let batch = fit("matmul", "", batch)?;
        vector("matmul", "", host::matmul(m.0, a.0, rows, cols, batch))
    }

    /// Evaluates, at every element of the slot vector a, the polynomial with the coefficients c,
    /// lowest degree first; the degree is at most 63.
    pub fn poly(&self, a: Vector, c: Constant) -> Result<Vector, HostError> {
        vector("poly", "", host::poly(a.0, c.0))
    }

    /// Evaluates the Chebyshev series with the coefficients c on the interval from low * 2^-frac to
    /// high * 2^-frac at every element of the slot vector a. It is right within that interval only.
    pub fn chebyshev(
        &self,
        a: Vector,
        c: Constant,
        low: i64,
        high: i64,
        frac: u32,
    ) -> Result<Vector, HostError> {
        let frac = fit("chebyshev", "", frac as usize)?;
        vector("chebyshev", "", host::chebyshev(a.0, c.0, low, high, frac))
    }

    /// Evaluates a separate polynomial at each of the n elements of the slot vector a, which must
    /// lie in [-2, 2]. The degree is 2, 4 or 8, and the table has degree - 1 rows of n
    /// coefficients; docs/ABI.md has the formula. A module that calls it needs cluster level 5.
    pub fn curves(&self, a: Vector, table: Constant, degree: usize) -> Result<Vector, HostError> {
        let degree = fit("curves", "", degree)?;
        vector("curves", "", host::curves(a.0, table.0, degree))
    }

    /// Returns the slot vector a, and declares that no element exceeds bound in absolute value. The
    /// compiler may bootstrap it here. It needs the parameter set ckks-16b and cluster level 6.
    pub fn bound(&self, a: Vector, bound: usize) -> Result<Vector, HostError> {
        vector("bound", "", host::bound(a.0, fit("bound", "", bound)?))
    }

    /// Returns a sum of rotations of the slot vector a, each times a row of the table, which has
    /// blocks + repeat values; docs/ABI.md has the formula. It needs level 9, or 6 with ckks-16b.
    pub fn diagonals(
        &self,
        a: Vector,
        table: Constant,
        offsets: &[i64],
        blocks: usize,
        repeat: usize,
        length: usize,
    ) -> Result<Vector, HostError> {
        let blocks = fit("diagonals", "", blocks)?;
        let repeat = fit("diagonals", "", repeat)?;
        let length = fit("diagonals", "", length)?;
        let result = host::diagonals(a.0, table.0, offsets, blocks, repeat, length);
        vector("diagonals", "", result)
    }

    /// Returns one score of the decision trees in a table of the model, for the keys in the input x;
    /// docs/ABI.md has the details. It needs a sealed Brain with ckks-14s30 and cluster level 7.
    pub fn forest(
        &self,
        x: Vector,
        table: Constant,
        shape: &[i64],
        score: usize,
    ) -> Result<Vector, HostError> {
        let score = fit("forest", "", score)?;
        vector("forest", "", host::forest(x.0, table.0, shape, score))
    }

    /// Makes a the output vector of that name; its length must be the manifest's. Every output that
    /// the manifest lists for the run's public arguments must be made once.
    pub fn output(&self, name: &str, a: Vector) -> Result<(), HostError> {
        check("output", name, host::output(name, a.0)).map(drop)
    }
}
