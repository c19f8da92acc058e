//go:build next

package squeeze

// VersionNext is never released. It exists with the build tag "next", to test compiler upgrades: it
// lacks [PassHoist].
const VersionNext Version = "cerberus-squeeze/next"

// newest is the version of [Options] that name none.
var newest = VersionNext //nolint:gochecknoglobals // tests of released versions set it

func unreleased() []*rules {
	r := rules6()
	r.version, r.level, r.passes = VersionNext, 10, less(r.passes, []Pass{PassHoist})
	return []*rules{r}
}
