// Package ask has "cerberus ask" in all its forms: one request, a table, a conversation, a library
// or a list. It also has "tasks result", which prints an answer in the same way, and the child
// process that reads Parquet.
//
// ask.go decides whether the name is a Brain, a library or a list, and brain.go whether the request
// is a table. The gateway asks, table/input reads the request, table/scoring keeps the state of a
// table, and seal/screening reads the keys for a list.
//
// It may use cli and the packages that own its subject, but no other command package.
package ask
