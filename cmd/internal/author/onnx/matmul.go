package onnx

import (
	"fmt"
	"slices"
)

// narrow is the number of columns below which a product is computed as dot products.
const narrow = 8

// matMul is MatMul, for vectors, matrices and stacks of matrices.
func matMul(r *runner, _ *Node, in []*Tensor) ([]*Tensor, error) {
	return one(r.matMul(in[0], in[1]))
}

func (r *runner) matMul(a, b *Tensor) (*Tensor, error) {
	if len(a.Shape) == 0 || len(b.Shape) == 0 {
		return nil, fmt.Errorf("expected a matrix, got a scalar")
	}
	left, right := a.Shape, b.Shape
	if len(left) == 1 {
		left = []int{1, left[0]}
	}
	if len(right) == 1 {
		right = []int{right[0], 1}
	}
	m, k, n := left[len(left)-2], left[len(left)-1], right[len(right)-1]
	if right[len(right)-2] != k {
		return nil, fmt.Errorf("incompatible shapes %v and %v", a.Shape, b.Shape)
	}
	outerA, outerB := left[:len(left)-2], right[:len(right)-2]
	outer, err := broadcast(outerA, outerB)
	if err != nil {
		return nil, err
	}
	to, err := r.tensor(append(slices.Clone(outer), m, n)...)
	if err != nil {
		return nil, err
	}
	if err := r.spend(count(outer), m, k, n); err != nil {
		return nil, err
	}
	if len(to.Values) > 0 && k > 0 {
		if count(outerB) == 1 {
			err = r.multiply(to.Values, a.Values, b.Values, count(outer)*m, k, n)
		} else {
			err = r.stacks(to.Values, a, b, outer, outerA, outerB, m, k, n)
		}
		if err != nil {
			return nil, err
		}
	}
	shape := outer
	if len(a.Shape) > 1 {
		shape = append(shape, m)
	}
	if len(b.Shape) > 1 {
		shape = append(shape, n)
	}
	return to.as(shape...), nil
}

// stacks multiplies the matrices of two stacks one by one.
func (r *runner) stacks(
	to []float64, a, b *Tensor, outer, outerA, outerB []int, m, k, n int,
) error {
	apartA, apartB := stretched(outerA, outer), stretched(outerB, outer)
	index := make([]int, len(outer))
	ia, ib := 0, 0
	for at := 0; at < len(to); at += m * n {
		if err := r.multiply(to[at:], a.Values[ia*m*k:], b.Values[ib*k*n:], m, k, n); err != nil {
			return err
		}
		for d := len(outer) - 1; d >= 0; d-- {
			ia += apartA[d]
			ib += apartB[d]
			index[d]++
			if index[d] < outer[d] {
				break
			}
			ia -= apartA[d] * outer[d]
			ib -= apartB[d] * outer[d]
			index[d] = 0
		}
	}
	return nil
}

// multiply is the function [multiply] in blocks of rows, between which it can be cancelled.
func (r *runner) multiply(to, a, b []float64, m, k, n int) error {
	block := 2 * (1 + (1<<22)/(1+k*n))
	for i := 0; i < m; i += block {
		if err := r.stopped(); err != nil {
			return err
		}
		multiply(to[i*n:], a[i*k:], b, min(block, m-i), k, n)
	}
	return nil
}

// multiply adds the product of a, of m rows and k columns, and b, of k rows and n columns.
func multiply(to, a, b []float64, m, k, n int) {
	if n < narrow {
		dots(to, a, b, m, k, n)
		return
	}
	i := 0
	for ; i+2 <= m; i += 2 {
		twoRows(to[i*n:(i+1)*n], to[(i+1)*n:(i+2)*n], a[i*k:(i+1)*k], a[(i+1)*k:(i+2)*k], b)
	}
	if i < m {
		row(to[i*n:(i+1)*n], a[i*k:(i+1)*k], b)
	}
}

// twoRows computes two rows at a time, so that each number of b is loaded once for both. Blocks
// of zeros are skipped: callers ask for the matrix of a graph with unit vectors.
func twoRows(to0, to1, a0, a1, b []float64) {
	n := len(to0)
	to1, a1 = to1[:n], a1[:len(a0)]
	i := 0
	for ; i+4 <= len(a0); i += 4 {
		x0, x1, x2, x3 := a0[i], a0[i+1], a0[i+2], a0[i+3]
		y0, y1, y2, y3 := a1[i], a1[i+1], a1[i+2], a1[i+3]
		if x0 == 0 && x1 == 0 && x2 == 0 && x3 == 0 && y0 == 0 && y1 == 0 && y2 == 0 && y3 == 0 {
			continue
		}
		b0, b1, b2, b3 := b[i*n:][:n], b[(i+1)*n:][:n], b[(i+2)*n:][:n], b[(i+3)*n:][:n]
		for j := range to0 {
			p, q, s, t := b0[j], b1[j], b2[j], b3[j]
			to0[j] += (x0*p + x1*q) + (x2*s + x3*t)
			to1[j] += (y0*p + y1*q) + (y2*s + y3*t)
		}
	}
	for ; i < len(a0); i++ {
		x, y, line := a0[i], a1[i], b[i*n:][:n]
		for j, p := range line {
			to0[j] += x * p
			to1[j] += y * p
		}
	}
}

func row(to, a, b []float64) {
	n := len(to)
	i := 0
	for ; i+4 <= len(a); i += 4 {
		x0, x1, x2, x3 := a[i], a[i+1], a[i+2], a[i+3]
		if x0 == 0 && x1 == 0 && x2 == 0 && x3 == 0 {
			continue
		}
		b0, b1, b2, b3 := b[i*n:][:n], b[(i+1)*n:][:n], b[(i+2)*n:][:n], b[(i+3)*n:][:n]
		for j := range to {
			to[j] += (x0*b0[j] + x1*b1[j]) + (x2*b2[j] + x3*b3[j])
		}
	}
	for ; i < len(a); i++ {
		x := a[i]
		for j, p := range b[i*n:][:n] {
			to[j] += x * p
		}
	}
}

// dots is multiply for a b of few columns: each column is laid out in one piece.
func dots(to, a, b []float64, m, k, n int) {
	column := make([]float64, k)
	for j := range n {
		for i := range column {
			column[i] = b[i*n+j]
		}
		for i := range m {
			to[i*n+j] += dot(a[i*k:(i+1)*k], column)
		}
	}
}

func dot(a, b []float64) float64 {
	b = b[:len(a)]
	var s0, s1, s2, s3 float64
	i := 0
	for ; i+4 <= len(a); i += 4 {
		s0 += a[i] * b[i]
		s1 += a[i+1] * b[i+1]
		s2 += a[i+2] * b[i+2]
		s3 += a[i+3] * b[i+3]
	}
	for ; i < len(a); i++ {
		s0 += a[i] * b[i]
	}
	return (s0 + s1) + (s2 + s3)
}
