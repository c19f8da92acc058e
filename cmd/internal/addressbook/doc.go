// Package addressbook reads a table of people's names for addresses, for invoices and studies.
//
// It uses only abi, ingest, usage and userfile.
package addressbook
