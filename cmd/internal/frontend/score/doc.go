// Package score is the front end of `cerberus serve`. It takes plaintext rows over Connect, gRPC and
// MLflow's scoring protocol, and has a [gateway.Gateway] encrypt, batch and pay for them.
//
// Both protocols turn a request into a table for the client's row reader, and share one path from
// there: validate the rows, look up the idempotency key, reserve quota, and ask. Every refusal for
// a limit precedes the payment, and a call without a key is paid for only while its caller is
// there. Logs and metrics depend on neither the values of valid rows nor their answers.
package score
