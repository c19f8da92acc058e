# Reads the output of `go test`, and prints the slowest packages and the tests that failed.

/^ *--- FAIL: / { tests[++pending] = $3 }

/^(ok  |FAIL)\t/ {
	package = $2
	sub(/^github.com\/cerberus-host\/cerberus\//, "", package)
	if ($3 + 0 > seconds[package]) seconds[package] = $3 + 0
	if ($1 == "FAIL") {
		# A package that does not build, panics or times out may name no test.
		if (!pending) failed[++failures] = package " (see its output above)"
		for (i = 1; i <= pending; i++) failed[++failures] = package " " tests[i]
	}
	pending = 0
}

END {
	for (i = 1; i <= 10; i++) {
		slowest = ""
		for (package in seconds) if (slowest == "" || seconds[package] > seconds[slowest]) slowest = package
		if (slowest == "" || !seconds[slowest]) break
		if (i == 1) print "\nSlowest packages:"
		printf "%8.1f s  %s\n", seconds[slowest], slowest
		delete seconds[slowest]
	}
	if (failures) print "\nFailed:"
	for (i = 1; i <= failures; i++) print "  " failed[i]
}
