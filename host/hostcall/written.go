package hostcall

// Written returns the input vectors that encode has put any number into. The caller owns them, and
// must have checked [Run.Err].
func (r *Run) Written() map[string][]float64 { return r.encode.vectors }
