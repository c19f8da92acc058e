// Package ask has "cerberus ask" in all its forms: one request, a table, a chat, a library or a
// list. It also has "tasks result", which prints an answer in the same way.
//
// ask.go decides what the name and the request are, and the other files each handle one form.
//
// It may use cli and the packages that own its subject, but no other command package.
package ask
