//go:build !next

package squeeze

// newest is the version of [Options] that name none.
const newest = Version6

func unreleased() []*rules { return nil }
