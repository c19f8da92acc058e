// Package order builds the typed data that a client signs to order a task with a price. The client
// and every replica derive it from the same command.
//
// The package does not sign or compute prices.
package order
