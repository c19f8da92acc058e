// Package secagg adds up the vectors of many contributors so that only the sum can be read.
//
// A contributor adds one mask for each aggregator to its vector ([Scheme.Mask]). Each mask is
// expanded from a secret that an HPKE envelope conveys to that aggregator. An [Aggregator] checks
// the contributions and computes a share from the sum of its masks. The shares add up to the sum of
// the vectors, and Pedersen commitments tie each share and the sum to the contributions.
//
// The package has no signatures and no policy. In particular, it does not stop an aggregator from
// giving two shares, whose difference would reveal contributions. Package protocol and its callers
// enforce those rules; internal/study/DESIGN.md explains them.
//
// The arithmetic of gnark-crypto does not run in constant time.
package secagg
