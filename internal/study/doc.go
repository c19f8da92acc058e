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
// [-1, 1]. A site's vector has its number of rows, and then for each analysis:
//
//   - count: the rows in each cell; the last column varies fastest.
//   - mean: for each cell its rows, the sum and the sum of squares.
//   - linear: the upper triangle, row by row, of the cross products of the intercept, the
//     predictors and the outcome. A choice has an indicator for each value but the first.
//   - logistic: the same triangle without its last element. It has the information H at the site's
//     own fit b, and Hb + g in the outcome's column, where g is the gradient.
//
// With by_site, the site eliminates the intercept, whose row is omitted. A person's vector has only
// the cells of the counts, and each question has the additional value [NoAnswer].
//
// # Caveats
//
// The package neither hides nor authenticates a vector; its subpackages do. The disclosure checks
// are rules of thumb, not differential privacy. Logistic regression is approximate.
package study
