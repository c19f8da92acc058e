// Package hosttest runs a complete node inside a test, with real HTTP on the loopback address,
// a temporary data directory, small insecure rings and a tiny Brain.
//
// [Start] starts a node and creates its admin. [Node.As] returns an API client for another
// account. [Square] is a Brain that squares its input; it is assembled in code, so tests need
// no toolchain. [Node.Install] registers and activates it. [Client.Ask] runs a question end to
// end: key generation, encryption, upload, task, download and decryption.
//
// # Caveats
//
// All functions fail the test instead of returning errors. The parameter sets are deliberately
// insecure.
package hosttest
