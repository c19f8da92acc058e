// Command train trains the weights of the digits Brain on images from the MNIST database of
// handwritten digits:
//
//	go run ./plugins/digits/train -data DIR -out plugins/digits
//
// The data set is not in the repository. DIR must hold 10,000 MNIST images in one file per digit,
// mnist/train10k-0.json.gz to mnist/train10k-9.json.gz. Each file is a gzipped JSON object whose
// member "data" lists the grey values of its images, 784 per image, from 0 to 1.
//
// The command writes model.bin, manifest.json, report.json and the table of scores in README.md,
// and prints that table. A rerun on the same architecture gives the same bytes, regardless of the
// number of CPUs. With -try it writes nothing and prints the score on one fold for the settings of
// the other flags; the settings in settings.go were chosen this way.
//
// Each image is distorted differently every time the network sees it (bend.go); this augmentation
// makes the most of ten thousand images.
//
// # Bounds
//
// layers.go scales the network so that no image makes a value on the host exceed the range of the
// parameter set. The bound is proven from the weights, not observed.
package main
