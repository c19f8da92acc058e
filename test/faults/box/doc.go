// Package box isolates a test binary by running it as the first process of new mount, PID and
// network namespaces. Every process, mount and setting that a test creates there disappears with
// the binary, even if it is killed.
//
//	func TestMain(m *testing.M) { os.Exit(box.Run(m)) }
//
// # Caveats
//
// It needs root, /dev/fuse and /dev/net/tun. If one is missing, [Run] skips all tests, prints a
// one-line notice, and reports success.
package box
