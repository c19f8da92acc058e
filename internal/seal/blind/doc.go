// Package blind shortens the answers of a sealed Brain, so that they reveal a bounded number of
// bits of its model, whatever keys and ciphertexts a client sends.
//
// With each question the client sends an encryption of zero (b, a) at level 0, where a is expanded
// from a seed ([Scheme.EncryptZero]). For each output (c0, c1) a member ([Blinder.Blind])
//
//  1. multiplies the output by the gain, the largest integer that keeps its declared bound within
//     0.47 q;
//  2. adds (bu, au + e), with u ternary and e small, which makes c1 pseudorandom;
//  3. keeps only those coefficients of c0 that determine the result: jN/2p for j < p if the slots
//     have the period p, or coefficient 0 for a dot product;
//  4. rounds them to their leading bits.
//
// The client decrypts the rest and rounds it again ([Scheme.Open]). A member uses only integers,
// and derives u and e from a secret of the model and from all that determines the output. All
// members therefore return the same bytes, while two different outputs never share u, which would
// reveal their difference.
//
// The Plan of a block leaves each score of each row in one coefficient. A member keeps those of the
// rows that it has counted, and cuts them into pieces of at most [AnswerBitsMax] bits. Each piece
// is blinded like the output of a single question, with its own u and e.
//
// The Plan of a long block leaves each row in one slot. In place of coefficients, a member releases
// rounded inner products of c0 with the integer cosines of those slots, in pieces of 768 bits.
//
// An answer has, for each output or piece in order, the canonical bytes of c1 and then the kept
// numbers, packed in the same way ([rns.AppendPacked]).
//
// Blinding does not prevent a client from copying a model with enough answers. The construction is
// experimental, and its security argument is in docs/security/protocol.md.
package blind
