// Package version holds the version number of the source tree.
package version

// Number is the semantic version of the source tree. Between releases it is the number of the next
// release with the suffix "-dev". CHANGELOG.md lists the commit of each release.
const Number = "0.9.0-dev"
