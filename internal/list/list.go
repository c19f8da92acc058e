// Package list keeps the path of a type that a released signature names. The code of sealed lists
// is in internal/seal/list.
package list

import "github.com/cerberus-host/cerberus/internal/seal/list"

// Header is the result of ListHeader in package host/library.
type Header struct{ *list.Header }
