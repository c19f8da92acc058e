package cores

// Asleep reports whether the caller of Run is blocked until a worker wakes it.
func (w *Walk) Asleep() bool { return w.asleep.Load() }

// Workers returns the number of workers that have joined the walk.
func (w *Walk) Workers() int { return int(w.job.left.Load()) }
