// Package order builds the typed data that a client signs to order a task with a price. The client
// and every replica derive it from the same command. It also has the arithmetic of vouchers, on
// which client, node and replicas must agree.
//
// The package does not sign or set prices.
package order
