// Package account has the commands about money: "account" for balances, receipts and invoices, and
// "network" for the terms of a cluster. Package billing reads and checks the records.
//
// It may use cli and the packages that own its subject, but no other command package.
package account
