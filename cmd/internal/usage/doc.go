// Package usage marks the errors that the user must correct in a command line or in the files that
// it names. They match [client.ErrUsage], so the program exits with status 2.
//
// It uses only client, and any package below cmd may use it.
package usage
