// Package learn trains the models of the Brains that cerberus ships. It is deliberately small: two
// optimisers ([Minimise], L-BFGS, and the stochastic gradient descent of [ClassTask]), four models
// ([Logistic] and [Multinomial], which are sparse regressions, [Net], one hidden layer of quadratic
// units, and [ClassNet], its multiclass form), cross-validation folds ([Folds]) and the
// quantisation of weights to integers ([Blob]).
//
// Training is deterministic: sums run in a fixed order, on one goroutine or over fixed partitions
// of the examples, and all randomness comes from [Random], seeded by the caller. A rerun gives the
// same bytes on the same architecture; another architecture may fuse multiplications and additions,
// and so differ in the last bits of a weight.
//
// The package serves the commands plugins/*/train, demos and tests, and is not a general
// machine-learning library. The product uses only [Random] and [Softmax]: in the model importer, in
// studies and in benchmarks. Training results reach a Program or Plan only as the committed
// integers of a model.
package learn
