// Package design has the steps that an owner takes before a study is opened: it drafts the study's
// file, and reads it again for a rehearsal or for the opening.
//
// It may use internal/study, party and the helpers for a user's files. It calls no node and prints
// nothing.
package design
