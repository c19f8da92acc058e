// Package seal has "cerberus seal", with which a vendor publishes and sells a secret model or list,
// and a buyer audits it. The work is done in the packages below cmd/internal/seal.
//
// It may use cli and the packages that own its subject, but no other command package.
package seal
