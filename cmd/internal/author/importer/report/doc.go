// Package report holds the [Report] of an import, and formats it for people. The methods and
// package examine fill it in. Of the importer's packages it may use num, show, spec, and the types
// of inputs and judge that a report contains.
//
// Every exported field is written to report.json and to the output of --json, whose names are
// promised to users.
//
// report.go has the report, and text.go its lines. sealed.go, reasons.go and additive.go each have
// one optional part, with its lines. Notes and warnings are worded by the stage that finds them.
// brief.go builds the short report, and consent.go decides what that must show in full.
package report
