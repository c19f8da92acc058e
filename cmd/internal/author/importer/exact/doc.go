// Package exact is the method for sealed decision trees. Its client encrypts the digits of a key
// for each column, and members compare them with the trees' own thresholds. [Seal] is its entry.
//
// Of the importer's packages it may use ensemble, draft, and those that draft may use. It never
// uses network or terms: package importer falls back to a grid after an [UnfitError].
//
// The files, in reading order:
//
//   - seal.go has the steps of the method;
//   - keys.go chooses each column's key, pullback.go moves secret first steps into the thresholds,
//     and lists.go shortens keys with public lists of cuts;
//   - reasons.go divides the leaves among groups of columns;
//   - forest.go converts the trees to trees over keys, and plans.go makes their Plans and files;
//   - garbled.go checks the size of garbled rows;
//   - advice.go and remedy.go say how to make the Brain cheaper.
package exact
