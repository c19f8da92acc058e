// Package credential proves that a person is on an issuer's list, without naming the person.
//
// A member draws a [Secret] and gives its [Key] to the issuer. The issuer publishes a [List]: the
// keys, up to four attributes for each, and the powers of a secret number tau for PLONK. From the
// list a member derives [Keys] and makes a [Credential] for one study. It shows that the member is
// listed, that the attributes are within the study's [Ranges], and that the [Nullifier] is this
// member's only one for this study. It also names a new address, which signs and is paid. A
// verifier needs only a [Policy] of a few hundred bytes.
//
// The issuer is trusted for soundness: with tau it could forge credentials, as it could list
// invented members. It is not trusted for anonymity: members check the powers and derive the keys
// themselves. A member hides only among the honest members who fit the ranges. The list is not
// secret from members, and shows the attributes of every key.
//
// The package is experimental: no outside cryptographer has reviewed it. Proving does not run in
// constant time.
package credential
