package display

import (
	"encoding/hex"
	"fmt"
	"math"
	"path/filepath"
	"strings"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/admin"
)

// Plain removes whatever could move the cursor from a text of a node, a file or a user.
func Plain(s string) string { return abi.Printable(s, math.MaxInt) }

// ShellQuote returns a text as one word of a POSIX shell.
func ShellQuote(text string) string {
	if !strings.ContainsAny(text, " \t!\"#$&'()*;<>?[\\]^`{|}~") {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}

// Counted returns a number with the word for what it counts, such as "1 row" or "2 rows". The
// word's plural must end in a plain s.
func Counted(n int, what string) string {
	if n != 1 {
		what += "s"
	}
	return fmt.Sprintf("%d %s", n, what)
}

// Kilobytes formats a size in units of 1,000 bytes.
func Kilobytes(n int64) string { return fmt.Sprintf("%.1f KB", float64(n)/1000) }

// Megabytes formats a size, in kilobytes if it is below one megabyte.
func Megabytes(bytes int64) string {
	if bytes < 1e6 {
		return Kilobytes(bytes)
	}
	return fmt.Sprintf("%.1f MB", float64(bytes)/1e6)
}

// Digest formats a digest from a node, whose length is not checked.
func Digest(d []byte) string { return "sha256:" + hex.EncodeToString(d) }

// Day formats the date in UTC as people write it, such as "2 January 2006".
func Day(t time.Time) string { return t.UTC().Format("2 January 2006") }

// PublishCommand returns the command that puts an imported module on a cluster.
func PublishCommand(modulePath string, sealed bool) string {
	modulePath = ShellQuote(filepath.ToSlash(modulePath))
	if sealed {
		return "cerberus seal publish " + modulePath
	}
	return "cerberus brain register " + modulePath + " --activate"
}

// Accuracy formats the accuracy of an exam with its confidence interval.
func Accuracy(s admin.ExamScore) string {
	return fmt.Sprintf("%.1f %% (%.1f to %.1f)", 100*s.Accuracy, 100*s.Low, 100*s.High)
}

// Grouped writes an amount with marks between the thousands, for people.
func Grouped(amount string) string {
	whole, decimals, fraction := strings.Cut(amount, ".")
	for i := len(whole) - 3; i > 0; i -= 3 {
		whole = whole[:i] + "," + whole[i:]
	}
	if fraction {
		whole += "." + decimals
	}
	return whole
}
