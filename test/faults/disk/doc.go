// Package disk is an in-memory FUSE file system into which a test injects faults while a process
// uses it.
//
// [Mount] mounts a [Disk]. It distinguishes written data from durable data: a write is durable
// after an fsync of its file, and a name after an fsync of a directory that contains it or a later
// change. A simulated power failure ([Disk.Unplug], [Disk.Plug]) may lose any other data, page by
// page, and may tear a page.
//
//	d, err := disk.Mount(dir)
//	…                  // start a process that works in dir
//	d.FailSyncs(true)  // every fsync fails, and its data is lost
//	d.Stall()          // every change to the disk blocks …
//	d.Resume()         // … until here
//	d.SetFree(1 << 20) // a megabyte is left
//	cut := d.StallAfter(100)
//	<-cut              // the hundredth change is the first to block
//
// # Caveats
//
// A process must not memory-map a file on a disk that it serves itself: a page fault blocks a
// thread that the Go runtime waits for. Symbolic links, devices, extended attributes and hole
// punching are not supported. An fsync takes microseconds.
package disk
