package disk

import (
	"context"
	"syscall"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"
)

// node is a file as the kernel sees it during one mount. The errors are errno values, as
// system calls return them.
type node struct {
	fs.Inode

	disk *Disk
	file *file
}

var (
	_ fs.NodeLookuper  = (*node)(nil)
	_ fs.NodeReaddirer = (*node)(nil)
	_ fs.NodeCreater   = (*node)(nil)
	_ fs.NodeMkdirer   = (*node)(nil)
	_ fs.NodeLinker    = (*node)(nil)
	_ fs.NodeUnlinker  = (*node)(nil)
	_ fs.NodeRmdirer   = (*node)(nil)
	_ fs.NodeRenamer   = (*node)(nil)
	_ fs.NodeOpener    = (*node)(nil)
	_ fs.NodeReader    = (*node)(nil)
	_ fs.NodeWriter    = (*node)(nil)
	_ fs.NodeFsyncer   = (*node)(nil)
	_ fs.NodeGetattrer = (*node)(nil)
	_ fs.NodeSetattrer = (*node)(nil)
	_ fs.NodeStatfser  = (*node)(nil)
)

// child returns the kernel's view of a file in this directory.
func (n *node) child(ctx context.Context, f *file, out *fuse.EntryOut) *fs.Inode {
	f.attributes(&out.Attr)
	return n.NewInode(ctx, &node{disk: n.disk, file: f}, fs.StableAttr{
		Mode: f.mode & syscall.S_IFMT, Ino: f.ino, Gen: 1,
	})
}

func (f *file) attributes(out *fuse.Attr) {
	out.Ino, out.Mode, out.Uid, out.Gid, out.Nlink = f.ino, f.mode, f.uid, f.gid, f.links
	out.Size, out.Blksize = uint64(f.size), pageBytes
	out.Blocks = uint64(len(f.pages)) * (pageBytes / sectorBytes)
	const second = 1e9
	out.Mtime, out.Mtimensec = uint64(f.mtime/second), uint32(f.mtime%second)
	out.Ctime, out.Ctimensec = out.Mtime, out.Mtimensec
	out.Atime, out.Atimensec = out.Mtime, out.Mtimensec
}

// Lookup implements fs.NodeLookuper.
func (n *node) Lookup(
	ctx context.Context, name string, out *fuse.EntryOut,
) (*fs.Inode, syscall.Errno) {
	n.disk.mu.Lock()
	defer n.disk.mu.Unlock()
	f := n.file.entries[name]
	if f == nil {
		return nil, syscall.ENOENT
	}
	return n.child(ctx, f, out), 0
}

// Readdir implements fs.NodeReaddirer.
func (n *node) Readdir(context.Context) (fs.DirStream, syscall.Errno) {
	n.disk.mu.Lock()
	defer n.disk.mu.Unlock()
	names := n.file.names()
	list := make([]fuse.DirEntry, len(names))
	for i, name := range names {
		f := n.file.entries[name]
		list[i] = fuse.DirEntry{Name: name, Mode: f.mode, Ino: f.ino}
	}
	return fs.NewListDirStream(list), 0
}

// Create implements fs.NodeCreater.
func (n *node) Create(
	ctx context.Context, name string, _, mode uint32, out *fuse.EntryOut,
) (*fs.Inode, fs.FileHandle, uint32, syscall.Errno) {
	child, errno := n.make(ctx, name, syscall.S_IFREG|mode, out)
	return child, nil, 0, errno
}

// Mkdir implements fs.NodeMkdirer.
func (n *node) Mkdir(
	ctx context.Context, name string, mode uint32, out *fuse.EntryOut,
) (*fs.Inode, syscall.Errno) {
	return n.make(ctx, name, syscall.S_IFDIR|mode, out)
}

func (n *node) make(
	ctx context.Context, name string, mode uint32, out *fuse.EntryOut,
) (*fs.Inode, syscall.Errno) {
	if errno := n.disk.begin(); errno != 0 {
		return nil, errno
	}
	defer n.disk.mu.Unlock()
	if n.file.entries[name] != nil {
		return nil, syscall.EEXIST
	}
	if n.disk.used >= n.disk.capacity {
		n.disk.counts.Full++
		return nil, syscall.ENOSPC
	}
	var uid, gid uint32
	if caller, ok := fuse.FromContext(ctx); ok {
		uid, gid = caller.Uid, caller.Gid
	}
	f := n.disk.newFile(mode, uid, gid)
	f.links = 1
	n.disk.rename(entry{n.file, name, f})
	return n.child(ctx, f, out), 0
}

// Link implements fs.NodeLinker.
func (n *node) Link(
	ctx context.Context, target fs.InodeEmbedder, name string, out *fuse.EntryOut,
) (*fs.Inode, syscall.Errno) {
	t, ok := target.(*node)
	if !ok {
		return nil, syscall.EINVAL
	}
	if errno := n.disk.begin(); errno != 0 {
		return nil, errno
	}
	defer n.disk.mu.Unlock()
	if n.file.entries[name] != nil {
		return nil, syscall.EEXIST
	}
	n.disk.rename(entry{n.file, name, t.file})
	t.file.links++
	return n.child(ctx, t.file, out), 0
}

// Unlink implements fs.NodeUnlinker.
func (n *node) Unlink(_ context.Context, name string) syscall.Errno { return n.remove(name) }

// Rmdir implements fs.NodeRmdirer.
func (n *node) Rmdir(_ context.Context, name string) syscall.Errno { return n.remove(name) }

func (n *node) remove(name string) syscall.Errno {
	if errno := n.disk.begin(); errno != 0 {
		return errno
	}
	defer n.disk.mu.Unlock()
	f := n.file.entries[name]
	if f == nil {
		return syscall.ENOENT
	}
	if len(f.entries) != 0 {
		return syscall.ENOTEMPTY
	}
	n.disk.rename(entry{n.file, name, nil})
	n.disk.unlink(f)
	return 0
}

// Rename implements fs.NodeRenamer.
func (n *node) Rename(
	_ context.Context, name string, newParent fs.InodeEmbedder, newName string, flags uint32,
) syscall.Errno {
	to, ok := newParent.(*node)
	if !ok || flags != 0 {
		return syscall.EINVAL
	}
	if errno := n.disk.begin(); errno != 0 {
		return errno
	}
	defer n.disk.mu.Unlock()
	f, over := n.file.entries[name], to.file.entries[newName]
	if f == nil {
		return syscall.ENOENT
	}
	if over == f {
		return 0
	}
	if over != nil && len(over.entries) != 0 {
		return syscall.ENOTEMPTY
	}
	n.disk.rename(entry{n.file, name, nil}, entry{to.file, newName, f})
	if over != nil {
		n.disk.unlink(over)
	}
	return 0
}

// Open implements fs.NodeOpener. The kernel cuts a file off by itself.
func (n *node) Open(context.Context, uint32) (fs.FileHandle, uint32, syscall.Errno) {
	return nil, fuse.FOPEN_KEEP_CACHE, 0
}

// Read implements fs.NodeReader.
func (n *node) Read(
	_ context.Context, _ fs.FileHandle, dest []byte, off int64,
) (fuse.ReadResult, syscall.Errno) {
	n.disk.mu.Lock()
	defer n.disk.mu.Unlock()
	return fuse.ReadResultData(dest[:n.file.read(dest, off)]), 0
}

// Write implements fs.NodeWriter.
func (n *node) Write(
	_ context.Context, _ fs.FileHandle, data []byte, off int64,
) (uint32, syscall.Errno) {
	if errno := n.disk.begin(); errno != 0 {
		return 0, errno
	}
	defer n.disk.mu.Unlock()
	done := n.disk.write(n.file, data, off)
	if done == 0 && len(data) > 0 {
		n.disk.counts.Full++
		return 0, syscall.ENOSPC
	}
	return uint32(done), 0
}

// Fsync implements fs.NodeFsyncer, for directories too.
func (n *node) Fsync(context.Context, fs.FileHandle, uint32) syscall.Errno {
	if errno := n.disk.begin(); errno != 0 {
		return errno
	}
	defer n.disk.mu.Unlock()
	if n.disk.failSyncs {
		n.disk.counts.SyncsFailed++
		n.file.miss()
		return syscall.EIO
	}
	n.disk.counts.Syncs++
	if n.disk.lying {
		return 0
	}
	if n.file.isDir() {
		n.disk.syncDir(n.file)
	} else {
		n.file.sync()
	}
	return 0
}

// Getattr implements fs.NodeGetattrer.
func (n *node) Getattr(_ context.Context, _ fs.FileHandle, out *fuse.AttrOut) syscall.Errno {
	n.disk.mu.Lock()
	defer n.disk.mu.Unlock()
	n.file.attributes(&out.Attr)
	return 0
}

// Setattr implements fs.NodeSetattrer. Modes, owners and times are safe at once.
func (n *node) Setattr(
	_ context.Context, _ fs.FileHandle, in *fuse.SetAttrIn, out *fuse.AttrOut,
) syscall.Errno {
	if errno := n.disk.begin(); errno != 0 {
		return errno
	}
	defer n.disk.mu.Unlock()
	f := n.file
	if mode, ok := in.GetMode(); ok {
		f.mode = f.mode&syscall.S_IFMT | mode&^syscall.S_IFMT
	}
	if uid, ok := in.GetUID(); ok {
		f.uid = uid
	}
	if gid, ok := in.GetGID(); ok {
		f.gid = gid
	}
	if size, ok := in.GetSize(); ok {
		before := len(f.pages)
		f.truncate(int64(size))
		if f.links > 0 {
			n.disk.used -= int64(before - len(f.pages))
		}
		f.mtime = n.disk.now().UnixNano()
	}
	if mtime, ok := in.GetMTime(); ok {
		f.mtime = mtime.UnixNano()
	}
	f.attributes(&out.Attr)
	return 0
}

// Statfs implements fs.NodeStatfser.
func (n *node) Statfs(_ context.Context, out *fuse.StatfsOut) syscall.Errno {
	n.disk.mu.Lock()
	defer n.disk.mu.Unlock()
	out.Bsize, out.Frsize, out.NameLen = pageBytes, pageBytes, 255
	out.Blocks = uint64(n.disk.capacity)
	out.Bfree = uint64(max(0, n.disk.capacity-n.disk.used))
	out.Bavail = out.Bfree
	return 0
}
