// Package proof has the commands that verify evidence offline, and that make and trust proving
// setups: "verify", "setup" and "ceremony".
//
// It may use cli and the packages that own its subject, but no other command package.
package proof
