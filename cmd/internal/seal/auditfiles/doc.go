// Package auditfiles opens the records that a certificate is compared with: a table and its scores,
// or a request to the scoring server and its reply. It also finds the model that they name, writes
// excerpts of them, and judges a certificate against them.
//
// It connects package audit with the readers in table/input and frontend/score.
package auditfiles
