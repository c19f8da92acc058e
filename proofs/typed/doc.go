// Package typed defines the EIP-712 typed data that users sign for transactions on units and
// licences, and the amounts in it. Ordinary Ethereum wallets display such data before they sign it.
//
// The package does not track balances or store keys.
package typed
