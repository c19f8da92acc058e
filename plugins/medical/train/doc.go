// Command train builds the column table and trains the weights of the medical Brain from two public
// data sets of the UCI Machine Learning Repository, Breast Cancer Wisconsin (Diagnostic) and Heart
// Disease (Cleveland):
//
//	go run ./plugins/medical/train -data DIR -out plugins/medical
//
// The data sets are not in the repository. DIR must hold them as CSV files with a header row:
// wdbc-train.csv, with the label column diagnosis, and heart-train.csv, with the label column num.
//
// The command writes columns.tsv, estimates.tsv, model.bin, manifest.json, report.json and the
// tables of scores in README.md, and prints those tables. A rerun on the same architecture gives
// the same bytes. With -tune it writes nothing and prints the cross-validation results for a grid
// of settings; the settings in settings.go were chosen this way.
//
// Each exam has a network with one hidden layer of quadratic units: the average of a few networks
// with different initial weights, merged into one. All fitted values, including the medians and
// deviations of the columns, are fitted within a fold.
//
// # Bounds
//
// bounds.go scales the network so that no request, however unusual, makes a value on the host
// exceed the range of the parameter set: hidden units stay within 8, their squares within 16, and
// the output within 16. The bounds are proven from the weights, not observed.
package main
