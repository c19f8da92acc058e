// Command train builds the dictionary and trains the weights of the sentiment Brains from SST-2,
// the two-class form of the Stanford Sentiment Treebank in the GLUE benchmark:
//
//	go run ./plugins/sentiment/train -data DIR -out plugins/sentiment
//	go run ./plugins/sentiment/train -data DIR -out plugins/sentiment-large -large
//
// The data set is not in the repository. DIR must hold two tab-separated files with a header row:
// sst2/train.tsv, with the columns sentence and label, and sst2/dev.tsv, with the columns content
// and label. Labels are 0 or 1.
//
// The command writes dictionary.txt and its index, model.bin, manifest.json, report.json and the
// table of scores in README.md, and prints that table. A rerun on the same architecture gives the
// same bytes. With -tune it writes nothing and prints the cross-validation results for a grid of
// settings; the settings in settings.go were chosen this way.
//
// The model is a logistic regression over the terms of package features. The training set holds the
// phrases of parsed sentences, so a random split would test on phrases of sentences that were
// trained on. A fold is therefore a set of whole sentences, and training for it omits every phrase
// that occurs in no sentence of another fold (groups.go). The dev sentences are read once, after
// everything is fixed.
package main
