//! Polynomial approximations.

use crate::{Graph, HostError, Result, Vector};
use std::f64::consts::PI;

/// The fractional bits of a series' numbers.
const FRAC: u32 = 30;
const UNIT: f64 = (1u64 << FRAC) as f64;

/// A Chebyshev series on the interval from `low` to `high`.
pub struct Series {
    pub coefficients: Vec<f64>,
    pub low: f64,
    pub high: f64,
    /// The largest difference from the fitted function at 4,097 evenly spaced points.
    pub error: f64,
}

/// Returns the Chebyshev polynomials at y.
fn basis(y: f64) -> impl Iterator<Item = f64> {
    std::iter::successors(Some((1.0, y)), move |&(a, b)| Some((b, 2.0 * y * b - a))).map(|t| t.0)
}

/// Fits a series to f on an interval. The degree must be from 1 to [`crate::POLY_DEGREE_MAX`].
pub fn approximate(f: impl Fn(f64) -> f64, low: f64, high: f64, degree: usize) -> Series {
    let mut s = Series {
        coefficients: vec![0.0; degree + 1],
        low: (low * UNIT).floor() / UNIT,
        high: (high * UNIT).ceil() / UNIT,
        error: 0.0,
    };
    let (middle, half) = ((s.low + s.high) / 2.0, (s.high - s.low) / 2.0);
    for j in 0..512 {
        let y = (PI * (j as f64 + 0.5) / 512.0).cos();
        let value = f(middle + half * y);
        for (c, t) in s.coefficients.iter_mut().zip(basis(y)) {
            *c += value * t / 256.0;
        }
    }
    s.coefficients[0] /= 2.0;
    for c in &mut s.coefficients {
        *c = (*c * UNIT).round() / UNIT;
    }
    for j in 0..=4096 {
        let x = high.min(low + (high - low) * j as f64 / 4096.0);
        let terms = s.coefficients.iter().zip(basis((x - middle) / half));
        let off = terms.fold(f(x), |rest, (c, t)| rest - c * t).abs();
        if off > s.error || off.is_nan() {
            s.error = off;
        }
    }
    s
}

impl Graph {
    /// Applies a series to every element of the slot vector a. The series is public.
    pub fn evaluate(&self, a: Vector, s: &Series) -> Result<Vector, HostError> {
        self.fixed(FRAC, &[s.low, s.high])?; // Refuses ends that are too large.
        let c = self.fixed(FRAC, &s.coefficients)?;
        self.chebyshev(a, c, (s.low * UNIT) as i64, (s.high * UNIT) as i64, FRAC)
    }
}
