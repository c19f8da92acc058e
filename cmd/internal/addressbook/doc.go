// Package addressbook reads a table of people's names for addresses, for invoices and studies.
//
// It uses only ingest and userfile.
package addressbook
