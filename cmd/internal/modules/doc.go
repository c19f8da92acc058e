// Package modules finds built Brains, in files or among those that ship, and the slots of a cluster
// in which they can be registered.
//
// It uses client and plugins, and prints nothing.
package modules
