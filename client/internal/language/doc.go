// Package language runs a language Brain. Nodes multiply masked vectors, and the client checks each
// product and computes everything else.
//
// [Brain.Start] loads the model (model.go) and places its matrices (nodes.go). A text becomes slots
// (prompt.go), whose products remote.go obtains. [Run.Compute] does that for one text, and
// [Chat.Reply] for each token of an answer.
package language
