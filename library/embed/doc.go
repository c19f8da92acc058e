// Package embed computes text embeddings: vectors such that the passages that answer a question lie
// near the question. A question is embedded on the client, so no other party sees it or its vector.
//
// [Passage] and [Question] use only integer arithmetic and no tables of the Go distribution, so
// every machine and every Go version computes the same vectors. [Rank] is the baseline of the
// training scripts; searches have a ranking of their own.
//
// Libraries use this embedding only if they are built without a sentence encoder.
package embed
