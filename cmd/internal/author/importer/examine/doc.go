// Package examine checks a finished draft against the original model. [Run] asks the draft every
// row of the table, adds the errors of encryption, and completes the report or refuses the Brain.
//
// It runs the draft's recipe, and so relies on no claim of the method that wrote it. Of the
// importer's packages it may use draft, and those that draft may use.
//
// examine.go asks the rows, and verdict.go draws the conclusions from their answers.
package examine
