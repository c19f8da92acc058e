// Package study has "cerberus study" for the owners, contributors, issuers and aggregators of
// studies and polls.
//
// It may use cli and the packages that own its subject, but no other command package.
package study
