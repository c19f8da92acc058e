package admit

import _ "embed" // the digest of the rules

//go:embed rules.txt
var rules string

// Rules identifies the behaviour of [Admit]: it is a digest of its sources, which a test checks. A
// cached admission result is valid only under the same rules, because other rules may reject the
// module.
func Rules() string { return rules }
