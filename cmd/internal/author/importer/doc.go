// Package importer converts trained models into Brains. It implements `cerberus brain import`.
//
// [Import] reads an ONNX file and a table of sample rows, splits the model into the parts that the
// client computes in plaintext and the part that the node computes on ciphertexts, and writes the
// result as a recipe for the prebuilt guest. It then runs that recipe on every row, refuses a Brain
// that does not answer as the model does, and reports on the rows that were held out.
//
// The files, in reading order:
//
//   - header.go, assign.go and table.go determine the meaning of each column and read the rows;
//     categories.go, missing.go and ranges.go decide which requests are answered;
//   - engineered.go reads the public formulas of engineered columns;
//   - trace*.go turn the steps before the first weights into formulas, and front*.go write them
//     into the recipe; words.go, tokens.go and counts.go do the same for text;
//   - outputs.go and tail*.go find the scores, after which the model runs in plaintext, and check
//     those steps against the graph;
//   - analyse.go classifies the operators in between: affine, curve, product or unsupported;
//   - matrices.go and curves.go recover a network's coefficients by evaluating parts of the model;
//     sphere.go rewrites ReLU networks for inputs of unit norm;
//   - polynomials.go and train.go fit polynomials on the mixtures of mixtures.go; search.go chooses
//     their degrees, cheapest first, and deploy.go a parameter set and a budget of keys;
//   - deep*.go import a network with bootstrapping instead, as DESIGN.md describes;
//   - additive*.go read tariffs and scorecards instead of an ONNX file, and convert them to trees;
//   - ensemble.go collects decision trees; forest.go turns them into layers, and walk.go lets
//     clients traverse them; tree_ranks.go keeps thresholds of 64 bits;
//   - sealed*.go keep the parameters of a sealed model out of the recipe, and bound its values for
//     all requests: exact*.go for trees, and projected*.go for linear models and ReLU networks;
//   - reasons.go divides the leaves of exact trees among groups of columns;
//   - draft.go, encode.go, write.go, decode.go and manifest.go write the Brain; layout.go,
//     diagonals.go and spread.go write large matrices, such as those of convolutions;
//   - reference.go takes the model's answers from the file or the table; twin.go and examine.go run
//     the finished recipe as a client does; judge.go, agreement.go and limits.go judge its answers;
//   - scores.go compares the model with its production system, and plausible.go and direction.go
//     with the table's targets;
//   - report.go, explain.go, problems.go and advice.go write reports and refusals.
//
// # Caveats
//
// The Brain depends only on the input files and the options, apart from the random bytes that end
// a sealed model, and contains no row of the table. A number derived from the rows is a bound with
// a margin or an aggregate of many rows, except that a column of integers that differ by less than
// 10 has its exact range. That is no guarantee of differential privacy.
//
// The report is written to the Brain's directory too. It has measured times, and its notes and
// errors can quote single cells of the table.
package importer
