// Package scoring keeps the state of a table while "cerberus ask" scores it: which rows are
// selected, which have answers, and what those cost.
//
// [New] selects the rows. Their answers go to a [Sink], which is the file of [Run.OpenOutput], the
// stream of [Run.NewCSV], or one of the caller's own. [Run.Remaining] and then [Run.Corrections]
// return the jobs that the caller passes to [gateway.Gateway.Rows].
//
// The package words no notice and shows no progress. It may use the gateway and the packages beside
// it.
package scoring
