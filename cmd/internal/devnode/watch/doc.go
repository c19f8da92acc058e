// Package watch keeps a development node running the newest good version of a Brain's directory,
// for `cerberus dev DIR`. It owns what counts as a save, the order of building, checking and
// installing, and the report of each attempt. It may use client, the toolchain, modules and seller.
// It reads no flags and prints nothing.
//
// A [Watcher] polls the directory, which works with any editor and file system. It builds once two
// polls agree, and discards a build during which the sources changed. Only a version that passes
// its check reaches the node, so a broken edit leaves the previous one running.
package watch
