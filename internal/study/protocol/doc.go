// Package protocol implements each party's step in a study of sites or people.
//
// A step is a method of [Study]. It takes the party's keys and a [Log], which is a node's account
// of the study, and returns a signed message. It trusts nothing in the Log but the signatures that
// it verifies, and it uses no network, disk or clock. The last step yields a [Result], whose file
// [VerifyResult] checks without a cluster.
//
// Callers must keep two rules that need a disk:
//
//   - A contribution is stored before it is sent.
//   - An aggregator calls [Study.Share] once. It replaces its key with the share before it sends
//     the share, because two shares of one key reveal the contributions in which they differ.
//
// internal/study/DESIGN.md describes the protocol, its decisions and the formats.
package protocol
