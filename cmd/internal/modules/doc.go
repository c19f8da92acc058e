// Package modules finds built Brains, in files or among those that ship, and registers them in a
// suitable slot of a cluster. It also finds registered Brains and versions by their names.
//
// It may use client, plugins, usage, display and userfile, and prints nothing.
package modules
