// Package seal has "cerberus seal", with which a vendor publishes and sells a secret model or list,
// and a buyer audits it.
//
// It may use cli and the packages that own its subject, but no other command package.
package seal
