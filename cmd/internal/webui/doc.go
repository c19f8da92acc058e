// Package webui is the page on which a person asks Brains and looks after keys, tasks and units.
//
// A [Server] is an [http.Handler] over one [client.Client], on the person's own machine. What is
// typed reaches this process alone, which encrypts it; nodes see what package client sends.
//
// A [Guard] decides who may use the page: a browser that came with a code which the program
// printed, under the machine's own address. It has a key then, in a header and never in a cookie.
//
// # How a page is made
//
// The program renders every view, in the reader's language, with the templates in files/*.html.
// The script, files/shell/app.js, carries the key, shows what was rendered, and acts on the data
// attributes that it lists at its beginning. So a new page needs a section in Go, a template, and
// its words in files/words, and seldom a line of script.
//
// Values of a request travel in the bodies of POST only: never in an address, a log or a file.
package webui
