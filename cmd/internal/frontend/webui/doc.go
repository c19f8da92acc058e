// Package webui serves the local web interface for asking Brains, chatting with them, and managing
// keys, tasks, units and a person's part in studies.
//
// A [Server] is an [http.Handler] that wraps one [client.Client] and runs on the user's own
// machine. Plaintext input reaches only this process, which encrypts it; nodes see only the
// requests of package client.
//
// A [Guard] authenticates browsers. It admits a browser that connects to the machine's own address
// and presents a code that the command printed. The browser then receives a session key, which it
// sends in a header and never in a cookie.
//
// # Rendering
//
// The server renders every view, in the user's language, from the templates in files/*.html. The
// script files/shell/app.js sends the session key, displays the rendered HTML, and handles the data
// attributes listed at its top. A new page therefore needs a section in Go, a template and its
// texts in files/words, but rarely any JavaScript.
//
// Request values are sent only in POST bodies, and never appear in a URL, a log or a file. There
// are two exceptions on disk: the documents of a new library are in a private directory until they
// are read, and the answers to a study stay with their ballot in the user's home.
package webui
