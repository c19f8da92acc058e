// Package member serves the seals whose secrets authors have entrusted to this node. A question
// to a Brain enters at [Member.Run] (run.go), and seals.go holds the seals that it has opened.
//
// A [Member] takes signed calls that name it and one seal. It opens the seal's envelope with its
// seal key, counts the call against the caller's quota, and only then uses the secret:
//
//  1. admit checks the call, the seal, the envelope, the quota and the payment. It writes no count,
//     and a caller without quota gets no further.
//  2. The handler validates its inputs.
//  3. count charges the voucher and writes the count to disk, together with concurrent calls.
//  4. The handler computes the response.
//
// For a Brain, steps 2 to 4 outlive the call, and a repetition of the call joins them. For an
// online call, step 1 also continues between polls, as an attempt.
//
// The log only tells a member which seal to look at. A member verifies the author's signature,
// keeps the highest serial of every name, and counts by itself, so a dishonest leader can neither
// renew a quota nor bring back a replaced seal.
//
// The seal key, the serials and the counts share one file, so that none is lost without the others:
// a member that has lost its counts cannot open the old envelopes. The file is in no backup.
// Secrets and quotas exist in clear only in memory, and appear in no error, log message or metric.
//
// # Protocols
//
// A protocol is a way to answer questions to a Brain. The row, the block and the long block compute
// on CKKS ciphertexts, and the fourth protocol garbles a forest. A protocol parses a request into a
// query. The query states its memory, checks itself against the Brain, chooses its queue, computes
// the answer, and supplies the statement to sign. [Member.Run] does the rest for all protocols:
// admission, counting, payment, repetitions, sending an answer in parts, and signing.
//
// To add a protocol:
//
//  1. Give RunRequest a field that selects it, and GetQuotaResponse one that offers it.
//  2. Implement the interfaces protocol and query of protocol.go in a file protocol_NAME.go. Its
//     digests and statements need labels of their own, so that no call or signature passes for one
//     of another protocol.
//  3. Put it at the front of the list in the function protocols.
//
// # Buyers
//
// A buyer is the holder of a quota: an account that the author has named, or all accounts of the
// pool together. New accounts cost nothing, so slots, cores, lanes and memory are shared among
// buyers, each by a fairSemaphore, and not among accounts.
//
// # Garbled rows
//
// Two different garblings under one nonce reveal the model. A member therefore draws a new nonce
// for each answer that it computes, and accepts a client's nonce only in a call that returns just a
// signature. That nonce identifies the signature's run, but not the counted call.
//
// A CKKS answer is expensive, and is stored for repetitions. A garbled answer is cheap and large,
// so it is dropped once it has been sent. Its call reserves memory before it is counted, and keeps
// it until the server has written the last part.
package member
