// Package member serves the seals whose secrets authors have entrusted to this node.
//
// A [Member] takes signed calls that name it and one seal. It opens the seal's envelope with its
// seal key, counts the call against the caller's quota, and only then uses the secret:
//
//  1. admit checks the call, the seal, the envelope, the quota and the payment. It writes no count,
//     and a caller without quota gets no further.
//  2. The handler validates its inputs.
//  3. count charges the voucher and writes the count to disk.
//  4. The handler computes the response.
//
// For a Brain, steps 2 to 4 outlive the call, and the answer is stored for its repetitions.
//
// The log only tells a member which seal to look at. A member verifies the author's signature,
// keeps the highest serial of every name, and counts by itself, so a dishonest leader can neither
// renew a quota nor bring back a replaced seal.
//
// The seal key, the serials and the counts share one file, so that none is lost without the others:
// a member that has lost its counts cannot open the old envelopes. The file is in no backup.
// Secrets and quotas exist in clear only in memory, and appear in no error, log message or metric.
package member
