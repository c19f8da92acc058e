// Package served has what libraries and sealed lists share: a table whose header two nodes have
// signed, the cache of the blobs that the header names, and the private fetch of its rows.
package served
