package identity

import "fmt"

// Witness holds the integers of one run: the coefficients of every wire but the quotients.
// It is immutable and safe for concurrent use.
type Witness struct {
	first int
	wires [][]int64
	// spool holds the wires that are nil above; nil if all are there.
	spool *spool
}

// Coeffs returns the coefficients of a wire, an index of Polys in [Wires, Quotients), or nil
// if they are in a file (see [Collector.Spool]). They are shared.
func (w *Witness) Coeffs(poly int) []int64 { return w.wires[poly-w.first] }

// Read is like Coeffs, but also reads wires that were spooled to a file. For those it returns a new
// slice.
func (w *Witness) Read(poly int) ([]int64, error) {
	at := poly - w.first
	if at < 0 || at >= len(w.wires) {
		return nil, fmt.Errorf("%w: there is no wire %d", ErrWitness, poly)
	}
	if coeffs := w.wires[at]; coeffs != nil {
		return coeffs, nil
	}
	if w.spool == nil {
		return nil, fmt.Errorf("%w: wire %d was not recorded", ErrWitness, poly)
	}
	return w.spool.read(at)
}

// Close removes the file of a witness that has one. The Witness must not be used any more.
func (w *Witness) Close() error {
	if w.spool == nil {
		return nil
	}
	return w.spool.close()
}

// check holds every coefficient to its bound.
func (w *Witness) check(s *System) error {
	if w.first != s.Wires || len(w.wires) != s.Quotients-s.Wires {
		return fmt.Errorf("%w: %d wires instead of %d", ErrWitness, len(w.wires),
			s.Quotients-s.Wires)
	}
	for i := range w.wires {
		p := s.Polys[w.first+i]
		coeffs, err := w.Read(w.first + i)
		if err != nil {
			return err
		}
		if len(coeffs) != s.Plan.Params.N() {
			return fmt.Errorf("%w: %s has %d coefficients", ErrWitness, p, len(coeffs))
		}
		if !p.holds(coeffs) {
			return fmt.Errorf("%w: a coefficient of %s exceeds its bound", ErrWitness, p)
		}
	}
	return nil
}

// coeffs returns the coefficients of a polynomial that is no quotient.
func (s *System) coeffs(public *Publics, w *Witness, poly int) ([]int64, error) {
	if s.Polys[poly].Kind.Public() {
		return public.Coeffs(s, poly)
	}
	return w.Read(poly)
}
