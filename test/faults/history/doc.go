// Package history records what clients asked of a cluster and what they heard, and checks that
// one order of the requests explains all answers.
//
// A [Recorder] keeps operations on objects: a [Flag], such as whether an account has a role or
// whether a blob is there, and a [Task]. [Recorder.Check] looks for an order, for each object
// by itself, in which every answer is right and which no client can refute: a request that was
// answered before another one was made comes first.
//
//	done := r.Begin(client, history.Set{Flag: "blob 7", To: true})
//	…                          // ask
//	done(history.Yes)          // it was done
//	done(history.Unknown)      // nobody knows: it may take effect at any time, or never
//	done(history.Never)        // it was refused
//
// # What it is not
//
// An answer that never comes is no error: whether a cluster answers at all is for its caller
// to ask.
package history
