// Package exam has the commands that score Brains on rows with known answers: "eval" and "exam".
// Package exams keeps and verifies the scores.
//
// It may use cli and the packages that own its subject, but no other command package.
package exam
