// Package devnode prepares the node of `cerberus dev`. It owns the choice of the Brains and of their
// slots, their registration through the public API, the development setup, and the order of these
// steps. It may use host, client, plugins and internal/startup. It reads no flags and prints
// nothing.
//
// A [Preparation] takes a node through two stages. After [Preparation.Serve], the node works with
// seals, and holds all other calls. After [Preparation.Finish], it has its setup and its Brains,
// and holds nothing. A preparation that is interrupted is completed by the next one in the same
// data directory, and the Brains get the same slots.
package devnode
