// Package bench has the benchmarks that need a whole node or its replicated state. They repeat
// figures of docs/benchmarks, which gives the command for each.
//
//	go build -o bin/ ./cmd/cerberus
//	go test ./test/bench -bench Ask/sentiment -benchtime 7x
//
// They run bin/cerberus, or the program that CERBERUS_BINARY names. The node is a process of its
// own, so that its CPU time and memory are separate from the client's. Traffic is that of the whole
// loopback interface, so the benchmarks need an idle Linux machine.
package bench
