// Package bench has the hidden command "cerberus bench". The benchmarks themselves are in
// cmd/internal/bench.
//
// It may use cli and the packages that own its subject, but no other command package.
package bench
