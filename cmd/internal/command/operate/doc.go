// Package operate has the commands with which an operator examines and changes a running cluster:
// "status", "doctor", "cluster", "role", "backup" and "debug". Package doctor has the checks,
// cluster the procedures, and support the bundle.
//
// It may use cli and the packages that own its subject, but no other command package.
package operate
