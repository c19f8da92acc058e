// Package network has the methods whose node computes matrices and polynomials:
//
//   - [Levelled] imports linear models and shallow networks, public or sealed;
//   - [Bootstrapped] imports deep networks, as ../DESIGN.md describes;
//   - [PublicTrees] and [TreesOnGrid] write decision trees as layers.
//
// Of the importer's packages it may use ensemble, draft, and those that draft may use. It never
// uses exact or terms.
//
// The files, in reading order:
//
//   - levelled.go has the steps of the first method; network.go and curves.go recover the layers;
//   - squares.go, hidden_words.go and sphere.go move parts of a network to or from the client;
//   - search.go and degrees.go choose the degrees of the polynomials, cheapest first;
//   - approximation.go, polynomials.go and train.go fit them to the examples of examples.go and
//     mixtures.go, and fitted.go holds the result;
//   - deploy.go chooses a parameter set, and report.go describes the network;
//   - write.go and weights.go write the node's lines; layout.go, diagonals.go and spread.go do so
//     for large matrices, such as those of convolutions;
//   - sealed_front.go keeps the first steps of a sealed model secret, on the grids of
//     sealed_grid.go; sealed_bounds.go and projected*.go bound its values for all requests;
//   - deep*.go bootstrap;
//   - trees.go decides who finds the leaves: the node (trees_layers.go, with the round thresholds
//     of trees_edges.go) or the client (trees_walk.go); trees_grid.go seals trees on a grid.
package network
