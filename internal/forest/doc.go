// Package forest describes decision trees that are evaluated exactly under encryption.
//
// A client turns each column of a row into a key: an unsigned integer that preserves the column's
// order. The key 0 stands for a missing value. A branch compares a key with secret thresholds, so
// the trees take the same branches as the trained model.
//
// A [Shape] holds everything that is public about a forest, and determines how the client spreads
// the digits of its keys over ciphertexts ([RowLayout], [BlockLayout], [LongLayout]). The [Tree]
// values are secret, and are stored in the model as a table of integers. Package squeeze compiles
// both to Plans. The method and what it reveals are described in docs/security/protocol.md.
package forest
