//! The host functions of a test: they compute at once, on plain numbers, what a Program stands for.
//! [`crate::testing`] fills and reads the run.

use crate::Errno;
use std::cell::RefCell;
use std::collections::BTreeMap;

/// Everything that the host functions of one question know.
#[derive(Clone, Default)]
pub(crate) struct Run {
    pub args: BTreeMap<String, String>,
    pub texts: BTreeMap<String, String>,
    /// By field and key.
    pub numbers: BTreeMap<(String, String), f64>,
    pub tensors: BTreeMap<String, Vec<f64>>,
    pub inputs: BTreeMap<String, Vec<f64>>,
    pub outputs: BTreeMap<String, Vec<f64>>,
    pub label: Option<String>,
    pub answers: BTreeMap<String, f64>,
    pub log: String,
    /// What handles stand for.
    vectors: Vec<Vec<f64>>,
}

thread_local! {
    /// The run of this thread: tests run in threads of their own.
    pub(crate) static RUN: RefCell<Run> = RefCell::default();
}

/// A result of a host function, or its error code.
type Coded<T> = Result<T, Errno>;

fn with<T: From<i32>>(call: impl FnOnce(&mut Run) -> Coded<T>) -> T {
    RUN.with(|run| call(&mut run.borrow_mut()))
        .unwrap_or_else(|code| T::from(-(code as i32)))
}

fn read(text: Option<&String>, missing: Errno, buffer: &mut [u8]) -> Coded<i32> {
    let text = text.ok_or(missing)?.as_bytes();
    let fits = text.len().min(buffer.len());
    buffer[..fits].copy_from_slice(&text[..fits]);
    Ok(text.len() as i32)
}

pub fn log(text: &str) -> i32 {
    with(|run| {
        run.log += text;
        run.log.push('\n');
        Ok(0)
    })
}

pub fn arg(name: &str, buf: &mut [u8]) -> i32 {
    with(|run| read(run.args.get(name), Errno::Name, buf))
}

pub fn request_text(name: &str, buf: &mut [u8]) -> i32 {
    with(|run| read(run.texts.get(name), Errno::Absent, buf))
}

pub fn request_number(name: &str, key: &str, out: &mut f64) -> i32 {
    with(|run| {
        *out = *run
            .numbers
            .get(&(name.into(), key.into()))
            .ok_or(Errno::Absent)?;
        Ok(0)
    })
}

pub fn request_numbers(name: &str, keys: &str, buf: &mut [f64]) -> i32 {
    with(|run| {
        if keys.matches('\0').count() != buf.len() {
            return Err(Errno::Range);
        }
        for (key, out) in keys.split('\0').zip(buf) {
            let number = run.numbers.get(&(name.into(), key.into()));
            *out = number.copied().unwrap_or(f64::NAN);
        }
        Ok(0)
    })
}

pub fn encode_put(name: &str, offset: i32, values: &[f64]) -> i32 {
    with(|run| {
        let input = run.inputs.get_mut(name).ok_or(Errno::Name)?;
        let room = input
            .get_mut(offset as usize..)
            .and_then(|rest| rest.get_mut(..values.len()));
        if !values.iter().all(|value| value.is_finite()) {
            return Err(Errno::Range);
        }
        room.ok_or(Errno::Range)?.copy_from_slice(values);
        Ok(0)
    })
}

impl Run {
    fn vector(&mut self, values: Vec<f64>) -> Coded<i64> {
        self.vectors.push(values);
        Ok(self.vectors.len() as i64 - 1)
    }

    fn get(&self, handle: i64) -> Coded<&Vec<f64>> {
        self.vectors.get(handle as usize).ok_or(Errno::Handle)
    }
}

pub fn input(name: &str) -> i64 {
    with(|run| run.vector(run.inputs.get(name).ok_or(Errno::Name)?.clone()))
}

pub fn constant(values: &[i64], frac: i32) -> i64 {
    if !(0..=crate::FRAC_BITS_MAX as i32).contains(&frac) || values.is_empty() {
        return -(Errno::Range as i64);
    }
    let scale = (1u64 << frac) as f64;
    with(|run| run.vector(values.iter().map(|value| *value as f64 / scale).collect()))
}

pub fn model(name: &str, offset: i32, count: i32) -> i64 {
    with(|run| {
        let tensor = run.tensors.get(name).ok_or(Errno::Name)?;
        let rest = tensor.get(offset as usize..).ok_or(Errno::Range)?;
        run.vector(rest.get(..count as usize).ok_or(Errno::Range)?.to_vec())
    })
}

fn unary(a: i64, f: impl Fn(&[f64]) -> Coded<Vec<f64>>) -> i64 {
    with(|run| run.vector(f(run.get(a)?)?))
}

fn binary(a: i64, b: i64, f: impl Fn(&[f64], &[f64]) -> Coded<Vec<f64>>) -> i64 {
    with(|run| run.vector(f(run.get(a)?, run.get(b)?)?))
}

/// Joins two vectors of the same length, element by element.
fn zip(a: i64, b: i64, f: impl Fn(f64, f64) -> f64) -> i64 {
    binary(a, b, |a, b| match a.len() == b.len() {
        true => Ok(a.iter().zip(b).map(|(x, y)| f(*x, *y)).collect()),
        false => Err(Errno::Type),
    })
}

pub fn add(a: i64, b: i64) -> i64 {
    zip(a, b, |x, y| x + y)
}

pub fn sub(a: i64, b: i64) -> i64 {
    zip(a, b, |x, y| x - y)
}

pub fn mul(a: i64, b: i64) -> i64 {
    zip(a, b, |x, y| x * y)
}

pub fn mul_plain(a: i64, c: i64) -> i64 {
    mul(a, c)
}

pub fn neg(a: i64) -> i64 {
    unary(a, |a| Ok(a.iter().map(|x| -x).collect()))
}

pub fn rotate(a: i64, by: i32) -> i64 {
    unary(a, |a| {
        let mut values = a.to_vec();
        values.resize(a.len().next_power_of_two(), 0.0);
        if by.unsigned_abs() as usize > values.len() {
            return Err(Errno::Range);
        }
        let period = values.len() as i32;
        values.rotate_left(by.rem_euclid(period) as usize);
        Ok(values)
    })
}

pub fn sum(a: i64) -> i64 {
    unary(a, |a| Ok(vec![a.iter().sum()]))
}

pub fn dot(a: i64, c: i64) -> i64 {
    matmul_of(c, a, None)
}

pub fn matvec(m: i64, a: i64, rows: i32, cols: i32) -> i64 {
    matmul_of(m, a, Some((rows, cols, 1)))
}

pub fn matmul(m: i64, a: i64, rows: i32, cols: i32, batch: i32) -> i64 {
    match batch > 0 && batch.count_ones() == 1 {
        true => matmul_of(m, a, Some((rows, cols, batch))),
        false => -(Errno::Range as i64),
    }
}

/// The product of the matrices m and a of those rows, columns and vectors; None stands for one row
/// that is as long as a.
fn matmul_of(m: i64, a: i64, shape: Option<(i32, i32, i32)>) -> i64 {
    binary(m, a, |m, a| {
        let (rows, cols, batch) = shape.unwrap_or((1, a.len() as i32, 1));
        let (rows, cols, batch) = (rows as usize, cols as usize, batch as usize);
        if rows.checked_mul(cols) != Some(m.len()) || cols.checked_mul(batch) != Some(a.len()) {
            return Err(Errno::Type);
        }
        let element = |i: usize| {
            let row = &m[i / batch * cols..][..cols];
            row.iter()
                .enumerate()
                .map(|(k, weight)| weight * a[k * batch + i % batch])
                .sum()
        };
        Ok((0..rows * batch).map(element).collect())
    })
}

/// Evaluates a series of a degree from 1 to 63 at every element.
fn series(a: i64, c: i64, f: impl Fn(&[f64], f64) -> f64) -> i64 {
    binary(a, c, |a, c| {
        match (2..=crate::POLY_DEGREE_MAX + 1).contains(&c.len()) {
            true => Ok(a.iter().map(|x| f(c, *x)).collect()),
            false => Err(Errno::Range),
        }
    })
}

pub fn poly(a: i64, c: i64) -> i64 {
    series(a, c, |c, x| {
        c.iter().rev().fold(0.0, |total, factor| total * x + factor)
    })
}

/// Outside of its interval a series is refused, as by clients: it would soon grow beyond measure.
pub fn chebyshev(a: i64, c: i64, lo: i64, hi: i64, frac: i32) -> i64 {
    if !(0..=crate::FRAC_BITS_MAX as i32).contains(&frac) || lo >= hi {
        return -(Errno::Range as i64);
    }
    let scale = (1u64 << frac) as f64;
    let (lo, hi) = (lo as f64 / scale, hi as f64 / scale);
    let outside = |a: &[f64]| a.iter().any(|x| !(lo - 1e-9..=hi + 1e-9).contains(x));
    if with(|run| Ok(i32::from(outside(run.get(a)?)))) == 1 {
        return -(Errno::Range as i64);
    }
    series(a, c, |c, x| {
        let t = (2.0 * x - lo - hi) / (hi - lo);
        let (mut b1, mut b2) = (0.0, 0.0);
        for factor in c[1..].iter().rev() {
            (b1, b2) = (2.0 * t * b1 - b2 + factor, b1);
        }
        t * b1 - b2 + c[0]
    })
}

/// An argument outside [-2, 2] is refused, as it is by clients.
pub fn curves(a: i64, table: i64, degree: i32) -> i64 {
    binary(a, table, |a, table| {
        if ![2, 4, 8].contains(&degree) || a.iter().any(|x| x.abs() > 2.0 + 1e-9) {
            return Err(Errno::Range);
        }
        if table.len() != (degree as usize - 1) * a.len() {
            return Err(Errno::Type);
        }
        let element = |(i, x): (usize, &f64)| {
            let (mut previous, mut current, mut total) = (2.0, *x, 0.0);
            for row in table.chunks(a.len()) {
                total += row[i] * current;
                (previous, current) = (current, x * current - previous);
            }
            total + current
        };
        Ok(a.iter().enumerate().map(element).collect())
    })
}

/// A value beyond the bound is refused, as it is by clients.
pub fn bound(a: i64, bound: i32) -> i64 {
    unary(a, |a| {
        let limit = f64::from(bound) * (1.0 + 1e-9);
        match (1..=1 << 16).contains(&bound) && a.iter().all(|x| x.abs() <= limit) {
            true => Ok(a.to_vec()),
            false => Err(Errno::Range),
        }
    })
}

pub fn diagonals(a: i64, table: i64, offsets: &[i64], blocks: i32, repeat: i32, len: i32) -> i64 {
    binary(a, table, |a, table| {
        let (blocks, repeat, len) = (blocks as usize, repeat as usize, len as usize);
        if !(1..=crate::VECTOR_LENGTH_MAX).contains(&len) || !(1..=4096).contains(&offsets.len()) {
            return Err(Errno::Range);
        }
        let (p, r) = (a.len().next_power_of_two(), len.next_power_of_two());
        let n = p.max(r);
        let divides = |d: usize| d.is_power_of_two() && d <= n;
        let far = offsets.iter().any(|k| k.unsigned_abs() > n as u64);
        if far || !divides(blocks) || !divides(repeat.max(1)) {
            return Err(Errno::Range);
        }
        if table.len() != offsets.len() * (blocks + repeat) {
            return Err(Errno::Type);
        }
        let mut sums = vec![0.0; r];
        for (offset, row) in offsets.iter().zip(table.chunks(blocks + repeat)) {
            let (u, v) = row.split_at(blocks);
            for i in 0..n {
                let weight = u[i / (n / blocks)] * v.get(i % repeat.max(1)).unwrap_or(&1.0);
                let from = (i as i64 + offset).rem_euclid(p as i64) as usize;
                sums[i % r] += weight * a.get(from).unwrap_or(&0.0);
            }
        }
        sums.truncate(len);
        Ok(sums)
    })
}

/// A table has 64-bit thresholds, which this host's floats cannot hold. `cerberus brain check`
/// evaluates such a Brain.
pub fn forest(x: i64, table: i64, _shape: &[i64], _score: i32) -> i64 {
    binary(x, table, |_, _| Err(Errno::Type))
}

pub fn output(name: &str, a: i64) -> i32 {
    with(|run| {
        let values = run.get(a)?.clone();
        match run.outputs.insert(name.into(), values) {
            None => Ok(0),
            Some(_) => Err(Errno::State),
        }
    })
}

pub fn result(name: &str, buf: &mut [f64]) -> i32 {
    with(|run| {
        let values = run.outputs.get(name).ok_or(Errno::Name)?;
        let fits = values.len().min(buf.len());
        buf[..fits].copy_from_slice(&values[..fits]);
        Ok(values.len() as i32)
    })
}

pub fn answer_label(name: &str) -> i32 {
    with(|run| match run.label.replace(name.into()) {
        None => Ok(0),
        Some(_) => Err(Errno::State),
    })
}

pub fn answer_number(name: &str, value: f64) -> i32 {
    with(
        |run| match (value.is_finite(), run.answers.insert(name.into(), value)) {
            (false, _) => Err(Errno::Range),
            (_, Some(_)) => Err(Errno::Name),
            _ => Ok(0),
        },
    )
}

/// The result of the functions of language Brains. This host computes Programs only, and a node
/// returns the same code when a Program uses them.
const NOT_A_PROGRAM: i64 = -(Errno::Type as i64);

pub fn embed(_table: i64, _ids: i64) -> i64 {
    NOT_A_PROGRAM
}

pub fn norm(_a: i64, _group: i32, _centred: i32, _epsilon: f64) -> i64 {
    NOT_A_PROGRAM
}

pub fn rotary(_a: i64, _positions: i64, _frequencies: i64) -> i64 {
    NOT_A_PROGRAM
}

pub fn attention(_q: i64, _k: i64, _v: i64, _head_size: i32, _causal: i32) -> i64 {
    NOT_A_PROGRAM
}

pub fn activation(_a: i64, _kind: i32) -> i64 {
    NOT_A_PROGRAM
}

pub fn slice(_a: i64, _from: i32, _count: i32) -> i64 {
    NOT_A_PROGRAM
}

pub fn pool(_a: i64, _kind: i32) -> i64 {
    NOT_A_PROGRAM
}
