package mask

import "fmt"

// exchange is the memory of one Multiply of a client.
type exchange struct {
	// masked has the masks, and then the masked vectors. products has the products of the masks,
	// and answers those of the masked vectors.
	masked, products, answers []uint32
	random, request, response []byte
}

// Multiply sets y to the products of the matrix and the 1 to [Batch] vectors in x, which lie one
// after the other. The products are exact for vectors that were scaled to [InputLength] and
// rounded. Every other vector is hidden just as well, but its product wraps around.
//
// call must send the request to [Matrix.Multiply] and fill in the response; it may send the same
// request several times, and must not keep either slice. Multiply returns [ErrEmpty], without
// calling it, if there are fewer masks than vectors. Otherwise the masks are spent, whatever the
// outcome. It returns the error of call, or [ErrCheck] for a wrong response. y is written only on
// success.
func (s *Stock) Multiply(y, x []int32, call func(request, response []byte) error) error {
	shape := s.key.shape
	vectors := len(x) / shape.Cols
	if vectors < 1 || vectors > Batch || len(x) != vectors*shape.Cols || len(y) < vectors*shape.Rows {
		return fmt.Errorf("%w: %d inputs and %d outputs are not 1 to %d vectors for %d x %d",
			ErrShape, len(x), len(y), Batch, shape.Rows, shape.Cols)
	}
	m := s.key.public.exchanges.get()
	defer s.key.public.exchanges.put(m)
	masked, products := resize(&m.masked, len(x)), resize(&m.products, vectors*shape.Rows)
	defer clear(products)
	err := s.take(masked, products, resize(&m.random, 4*shape.Cols))
	clear(m.random)
	if err != nil {
		return err
	}
	for j, entry := range x {
		masked[j] = signedT(int64(entry) + int64(masked[j]))
	}
	requestBytes, responseBytes := shape.MultiplyBytes(vectors)
	request, response := resize(&m.request, requestBytes), resize(&m.response, responseBytes)
	for v := range vectors {
		packVector(request[v*vectorBytes(shape.Cols):], masked[v*shape.Cols:][:shape.Cols])
	}
	if err := call(request, response); err != nil {
		return err
	}
	answers := resize(&m.answers, len(products))
	if !s.key.checkResponse(answers, response, masked) {
		return ErrCheck
	}
	y = y[:len(answers)]
	for i, answer := range answers {
		y[i] = centreT(liftT(int32(answer) - int32(products[i])))
	}
	return nil
}

// checkResponse unpacks a response into answers, and reports whether they are the products of the
// masked vectors. It does the same work for every response.
func (k *Key) checkResponse(answers []uint32, response []byte, masked []uint32) bool {
	rows, cols := k.shape.Rows, k.shape.Cols
	wrong := uint64(0)
	for v := range len(masked) / cols {
		answer := answers[v*rows:][:rows]
		wrong |= unpackVector(answer, response[v*vectorBytes(rows):])
		got, want := combineVector(&k.rowFactors, answer), combineVector(&k.rows, masked[v*cols:][:cols])
		for c := range narrowChecks {
			wrong |= got[c] ^ want[c]
		}
	}
	return wrong == 0
}

// combineVector returns the inner products of x and each list of factors, modulo t.
func combineVector(factors *[narrowChecks][]uint32, x []uint32) [narrowChecks]uint64 {
	// A word holds a residue and this many products of two numbers below 2^26.
	const run = 1 << 11
	var s0, s1, s2 uint64
	for at := 0; at < len(x); at += run {
		part := x[at:min(at+run, len(x))]
		n := len(part)
		f0, f1, f2 := factors[0][at:][:n], factors[1][at:][:n], factors[2][at:][:n]
		for i, entry := range part {
			s0 += uint64(entry) * uint64(f0[i])
			s1 += uint64(entry) * uint64(f1[i])
			s2 += uint64(entry) * uint64(f2[i])
		}
		s0, s1, s2 = s0%t, s1%t, s2%t
	}
	return [...]uint64{s0, s1, s2}
}
