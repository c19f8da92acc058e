// Package ballot decides whether a node stores a person's contribution to a study.
//
// A person has no role and signs with a new address, so the credential inside the contribution is
// the only authorization. A [Verifier] checks it against the policy that the issuer endorsed, and
// bounds the processor time and the requests that invalid credentials can occupy.
//
// The replicated state checks the address's signature and that the nullifier is new. Only the
// aggregators can check the rest of a contribution, and they verify the credential again.
package ballot
