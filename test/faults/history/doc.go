// Package history records clients' requests to a cluster and the responses, and checks that the
// history is linearisable.
//
// A [Recorder] stores operations on objects: a [Flag], such as whether an account has a role or a
// blob exists, and a [Task]. For each object separately, [Recorder.Check] searches for an order in
// which every response is correct and which respects real time: a request that completed before
// another began comes first.
//
//	done := r.Begin(client, history.Set{Flag: "blob 7", To: true})
//	…                          // send the request
//	done(history.Yes)          // it took effect
//	done(history.Unknown)      // it may take effect at any time, or never
//	done(history.Never)        // it was rejected
//
// A missing response is not an error: the caller must check liveness.
package history
