// Package ceremony runs the multi-party trusted setup ceremony for the opening circuit (package
// opening). As long as one party discards its secrets, attestations under the setup cannot be
// forged. The arithmetic is gnark's mpcsetup; this package enforces who may contribute, when and
// how often, because gnark accepts a ceremony without contributions, whose secrets anyone can
// compute.
//
// A ceremony is a directory of files that the parties pass on. Each file names the digest of its
// predecessor:
//
//	rules       the operators, the size, and the beacons with their times: [Init]
//	phase1-001  signed contributions to the powers of tau: [Contribute]
//	beacon1     the announced random value, which ends the phase: [Finish]
//	powers      the powers of tau, computed from the above or imported by [Init]
//	start       the keys before phase 2, computed from the powers
//	phase2-001  signed contributions to the keys: [Contribute]
//	beacon2     ends the ceremony: [Finish]
//	setup       the setup's two files (opening.Load)
//
// With imported powers of tau, phase 1 is an external public ceremony and its files are absent.
// Each phase that is run here needs [ContributionsMin] contributions from distinct identities, at
// least one of which is not an operator, all before the beacon's time. If phase 2 misses
// that, [InitFrom] repeats it without repeating phase 1.
//
// [Verify] recomputes everything up to the setup's digest and reports the contributors. Software
// cannot establish that they are independent people, or that the beacons are the values that the
// rules announced; the reader of the report must judge both.
//
// The package has no network protocol, so the files can be transferred by any means. It does not
// wipe memory; a careful party uses a machine that it powers off afterwards.
package ceremony
