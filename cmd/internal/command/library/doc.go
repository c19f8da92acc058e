// Package library has "cerberus library", which builds and publishes collections of texts. Package
// ask searches them.
//
// It may use cli and the packages that own its subject, but no other command package.
package library
