// Package attribution divides the leaves of decision trees among groups of columns, so that sealed
// trees can give the reasons for a score.
//
// A member can only add up values of the leaves that a row reaches. TreeSHAP also depends on the
// tests off that path, so [Forest.Fit] approximates it with one effect for each leaf and group.
// [Forest.Agreement] measures the approximation, and [Forest.Speedup] the help that the effects
// give an imitator. All results are deterministic.
package attribution
