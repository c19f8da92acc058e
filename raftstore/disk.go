package raftstore

import "io"

// Disk is a node's durable storage: tables for the log and files for the snapshots. The default is
// an operating system directory; a simulation provides its own. A Disk serves one node at a time.
type Disk interface {
	// OpenTables opens the tables, or returns ErrLocked if another process has them. If none exist
	// it creates them and populates them with fill; a crash on the way leaves none. Then, and
	// before it changes anything, it runs check on their contents, and returns the error that check
	// returns. It returns ErrCorrupt for corruption that it detects itself.
	OpenTables(fill func(TablesTx) error, check func(TablesView) error) (Tables, error)
	// OpenFiles opens the files, and makes room for them if there never were any.
	OpenFiles() (Files, error)
}

// Table names one of a node's tables.
type Table uint8

const (
	// TableMeta has a handful of values that nearly every transaction replaces.
	TableMeta Table = iota
	// TableLog has an entry for each key of 8 bytes. Keys are appended in ascending order
	// and deleted from either end.
	TableLog

	tables = iota
)

// Tables keep values under keys, sorted as bytes. All methods are safe for concurrent use,
// but for Close.
type Tables interface {
	// View runs fn on the tables as the last transaction left them.
	View(fn func(TablesView) error) error
	// Update runs fn as one transaction. When it returns nil, all changes are on stable storage;
	// when fn returns an error, it returns that error and nothing has changed. After any other
	// error the disk's contents are unknown, and the node stops. There is one Update at a time.
	Update(fn func(TablesTx) error) error
	// SizeBytes returns how much of the disk the tables take.
	SizeBytes() int64
	// Close releases the tables. No other call is under way, and none follows.
	Close() error
}

// TablesView reads tables. It must not be used after the function that it was given to, nor by
// another goroutine; the same holds for all bytes that it returns, which must not be modified.
type TablesView interface {
	// Get returns the value of a key, nil if there is none.
	Get(t Table, key []byte) []byte
	// Scan calls fn with every key and its value, in ascending order, until fn returns an
	// error, which it returns.
	Scan(t Table, fn func(key, value []byte) error) error
}

// TablesTx changes tables. It keeps no key or value beyond the transaction, and the caller
// changes none before that.
type TablesTx interface {
	TablesView

	// Put sets the value of a key.
	Put(t Table, key, value []byte) error
	// DeleteRange deletes the keys from first to last, both included.
	DeleteRange(t Table, first, last []byte) error
	// Clear deletes every key.
	Clear(t Table) error
}

// Files are the files of one directory, named without a path. All methods are safe for concurrent
// use. A crash may undo any creation, rename or removal since the last SyncNames.
type Files interface {
	// List returns the names of all files, in any order.
	List() ([]string, error)
	// Create makes an empty file, or empties the one that has the name.
	Create(name string) (FileWriter, error)
	// Open opens a file and tells its size; it returns fs.ErrNotExist if there is none.
	Open(name string) (f FileReader, sizeBytes int64, err error)
	// Rename gives a file another name, and replaces the file that had it.
	Rename(from, to string) error
	// Remove deletes a file.
	Remove(name string) error
	// SyncNames makes names durable: which files there are, and how they are called.
	SyncNames() error
}

// FileWriter writes a new file from its beginning. It is used by one goroutine.
type FileWriter interface {
	io.Writer
	io.Closer
	// Sync flushes the written data to stable storage.
	Sync() error
}

// FileReader reads a file at any offset.
type FileReader interface {
	io.ReaderAt
	io.Closer
}
