// Package box runs a test binary apart from the machine, as the first process of namespaces of
// its own: mounts, processes and network. Whatever a test starts, mounts or configures there
// ends with it, also when it is killed.
//
//	func TestMain(m *testing.M) { os.Exit(box.Run(m)) }
//
// # Caveats
//
// It needs root, /dev/fuse and /dev/net/tun. Where one is missing, [Run] runs no test, says so
// in one line, and reports success.
package box
