package hub

import "strings"

const (
	// segmentBytesMax is the hub's bound on the names of owners and models.
	segmentBytesMax = 96
	// revisionBytesMax keeps the name of a revision's file in the cache short enough.
	revisionBytesMax = 128
	// commitDigits is the length of a commit's hash, and of any other Git object's.
	commitDigits = 40
)

// parseName splits OWNER/NAME or OWNER/NAME@REVISION.
func parseName(s string) (repository, revision string, ok bool) {
	repository, revision, found := strings.Cut(s, "@")
	if !found {
		revision = "main"
	}
	owner, model, _ := strings.Cut(repository, "/")
	ok = isSegment(owner) && isSegment(model) && len(revision) <= revisionBytesMax
	for segment := range strings.SplitSeq(revision, "/") {
		ok = ok && isSegment(segment)
	}
	return repository, revision, ok
}

// isSegment reports whether s is safe as one element of a path and of a URL.
func isSegment(s string) bool {
	const allowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-."
	return s != "" && len(s) <= segmentBytesMax && strings.Trim(s, allowed) == "" &&
		strings.Trim(s, ".-") == s && !strings.Contains(s, "..")
}

// isHex reports whether s consists of the given number of lower-case hexadecimal digits.
func isHex(s string, digits int) bool {
	return len(s) == digits && strings.Trim(s, "0123456789abcdef") == ""
}
