// Package journal stores the payments of a table, so that an interrupted run can fetch its paid
// answers instead of paying again. It owns the files and their format (docs/FORMATS.md).
//
// Each task or block has one [Entry], from before its payment until its rows have been delivered.
// The callers decide when to write it; package exchange explains the order for blocks.
//
// A journal lies in the client's store, or in a shared directory whose storage is not trusted.
// nonce.go and answers.go say what that storage could do with it, and what prevents that.
//
// The package makes no calls. It may use the packages base, voucher and members.
package journal
