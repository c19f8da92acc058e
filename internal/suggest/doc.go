// Package suggest finds the name that somebody meant who made a mistake in typing it.
//
// [Name] compares a wrong name with those that there are. Errors show its result, so that people
// see what is right.
//
// # Caveats
//
// It always finds a name, however far away.
//
// # What it is not
//
// It corrects nothing: what to do with a wrong name is up to the caller.
package suggest
