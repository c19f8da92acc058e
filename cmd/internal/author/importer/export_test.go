package importer

// AtLeast is the upper tail of the binomial distribution.
var AtLeast = atLeast
