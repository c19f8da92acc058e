// Package arrange assigns the leaves of a forest, and the comparisons on their paths, to the slots
// of the Plan for one row.
//
// Members must compile equal Plans, so [Leaves] must never change its result for a forest that it
// has accepted. An author is free to choose the order of the trees, which [Order] does.
package arrange
