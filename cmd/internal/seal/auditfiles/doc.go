// Package auditfiles opens the records that a certificate is compared with: a table and its scores,
// or a request to the scoring server and its reply.
//
// It connects package audit with the readers in table/input and frontend/score.
package auditfiles
