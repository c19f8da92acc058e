// Package chat has "cerberus chat", which holds a conversation with a language Brain, or serves one
// to programs.
//
// It may use cli and the packages that own its subject, but no other command package.
package chat
