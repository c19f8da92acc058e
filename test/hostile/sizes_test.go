package hostile_test

import "github.com/cerberus-host/cerberus/internal/slowtest"

// all says whether the cases that take seconds or hundreds of megabytes are run, too.
func all() bool { return slowtest.Asked() }

// gasDistance is how far apart the cases are whose gas is compared in all sandboxes.
func gasDistance() int { return slowtest.Or(2, 1) }
