package additive

import "bytes"

// Detect reports whether a file is one for [Parse]. head has its first bytes.
func Detect(_ string, head []byte) bool { return bytes.HasPrefix(head, []byte(`{"additive"`)) }
