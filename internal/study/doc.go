// Package study defines a study: its file, the sums that each contributor computes, and the
// results that the total of those sums yields. Studies are experimental.
//
// [Parse] reads a study file. A site reads its table with [Study.ReadTable], checks it with
// [Table.Disclosures] and [Footprint.Overlap], and contributes [Table.Sums]. A person contributes a
// [Study.Ballot]. A reader passes the total of all vectors to [Study.Solve].
//
// # The vector
//
// A vector consists of elements of BN254's scalar field. Counts are integers. Other sums are signed
// fixed-point numbers with 128 fractional bits, taken after each column's range has been mapped to
// [-1, 1]. A site's vector has its number of complete rows; in version 2 also that of the other
// rows, and of the missing values in each column. Then each analysis has, in version 2 after the
// number of its rows:
//
//   - count: the rows in each cell; the last column varies fastest.
//   - mean: for each cell its rows, the sum and the sum of squares.
//   - linear: the upper triangle, row by row, of the cross products of the intercept, the
//     predictors and the outcome. A choice has an indicator for each value but the first.
//   - logistic, version 1: the same triangle without its last element. It has the information H at
//     the site's own fit b, and Hb + g in the outcome's column, where g is the gradient.
//   - logistic, version 2: the events, and the rows and events of each indicator. If all predictors
//     are choices with at most 256 combinations and there is no by_site, the rows of each
//     combination follow. Otherwise three sums follow, of the weights, of the weighted variances of
//     the log odds, and of the curvature, and then the triangle of version 1 with the site's own
//     log odds as a last variable. It omits the square of the outcome.
//
// With by_site, the site eliminates the intercept, whose row is omitted. A person's vector has only
// the cells of the counts, and each question has the additional value [NoAnswer].
//
// A private study's vector also has only the cells of the counts, with the additional value
// [Missing]. [Study.Protect] adds its noise, so the cells are signed.
//
// # Caveats
//
// The package neither hides nor authenticates a vector; its subpackages do. The disclosure checks
// of exact studies are rules of thumb, not differential privacy. Logistic regression on numbers is
// approximate.
package study
