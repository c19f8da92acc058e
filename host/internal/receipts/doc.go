// Package receipts archives and looks up the receipts of a cluster. The replicated state
// writes them when a task finishes or units move.
//
// The replicated state holds the newest receipts. When 16,384 of them fill a page, the leader
// stores the page as two ordinary replicated blobs, and the state drops it. [Store.List] and
// [Store.Get] read from both places. Each node also keeps an index that lets a query skip
// pages without a match; if the index is deleted, it is rebuilt. [Store.Checkpoint] collects
// the voters' signatures over the root of the tree.
//
// # Caveats
//
// The caller is responsible for access control; [Filter] has a field for it.
package receipts
