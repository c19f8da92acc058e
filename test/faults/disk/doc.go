// Package disk is a file system in memory, mounted through FUSE, whose failures a test
// switches on and off while a process works on it.
//
// [Mount] mounts a [Disk]. It tells what was written from what is on stable storage: a write
// is safe after an fsync of its file, a name after an fsync of a directory that it or a later
// change is in. What is not safe may be lost with the power ([Disk.Unplug], [Disk.Plug]):
// page by page, also in the middle of one.
//
//	d, err := disk.Mount(dir)
//	…                  // start a process that works in dir
//	d.FailSyncs(true)  // every fsync fails, and what it was about is lost
//	d.Stall()          // nothing that changes the disk comes back …
//	d.Resume()         // … until now
//	d.SetFree(1 << 20) // a megabyte is left
//	cut := d.StallAfter(100)
//	<-cut              // the hundredth change is the first that does not come back
//
// # Caveats
//
// A process must not use a mapping of a file on a disk that it serves itself: a page fault
// stops a thread that the Go runtime waits for. Symbolic links, devices, extended attributes and
// holes that are punched are not supported. An fsync costs microseconds.
package disk
