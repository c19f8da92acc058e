package served

// Limits are the thresholds of a client for its libraries and lists.
type Limits struct {
	// DownloadedAtOnce is the size in bytes up to which a table is downloaded at its first question,
	// instead of asking nodes at all.
	DownloadedAtOnce int64
	// CheckOneIn is the mean number of library searches per spot check of the node; 0 disables all
	// checks but the first.
	CheckOneIn int
}

// DefaultLimits returns the thresholds that every client but those of tests has.
func DefaultLimits() Limits { return Limits{DownloadedAtOnce: 10_000_000, CheckOneIn: 16} }
