// Package show formats values for the importer's reports, refusals and files. Of the importer's
// packages it may use only num.
//
// numbers.go formats numbers with their units, names.go lists of names, and json.go the JSON files
// that authors read and edit.
package show
