package formula

import (
	"path"
	"runtime"
	"strconv"
	"strings"
)

// sdkPackage is the import path of package calc, whose own frames are not the author's.
const sdkPackage = "github.com/cerberus-host/cerberus/sdk-wasm/go/calc"

// framesMax exceeds the depth of any call within the SDK.
const framesMax = 16

// A Site is the call stack of a declaration. It is nil if the formula does not locate them.
type Site []uintptr

// Caller returns the site of the current call.
func Caller() Site {
	counters := make([]uintptr, framesMax)
	return counters[:runtime.Callers(1, counters)]
}

// Here returns the site of the current call, if the formula locates its declarations.
func (f *Formula) Here() Site {
	if !f.Locate {
		return nil
	}
	return Caller()
}

// String returns the author's line, as in "main.go:12".
func (s Site) String() string {
	frames := runtime.CallersFrames(s)
	for more := len(s) > 0; more; {
		var frame runtime.Frame
		frame, more = frames.Next()

		ours := strings.HasPrefix(frame.Function, sdkPackage+".") ||
			strings.HasPrefix(frame.Function, sdkPackage+"/internal/") ||
			strings.HasPrefix(frame.Function, "runtime.")
		if !ours {
			return path.Base(frame.File) + ":" + strconv.Itoa(frame.Line)
		}
	}
	return "calc"
}

// A MistakeError is a fault in the author's function. Its text ends with a fix.
type MistakeError struct {
	Site Site
	Text string
}

// Error implements error.
func (m *MistakeError) Error() string { return m.Site.String() + ": " + m.Text }

// Fail ends the author's function with a mistake at the current line. Operations return no errors,
// so that a formula reads like one; [Catch] turns the panic into an error again.
func Fail(text string) { FailAt(Caller(), text) }

// FailAt is like [Fail], for a mistake that is found after its line has run.
func FailAt(site Site, text string) {
	panic(&MistakeError{site, text}) //nolint:forbidigo // Catch makes it an error.
}

// Catch runs a function, and returns the mistake that ended it. Other panics pass through.
func Catch(run func()) (err error) {
	defer func() {
		cause := recover()
		if mistake, ok := cause.(*MistakeError); ok {
			err = mistake
		} else if cause != nil {
			panic(cause) //nolint:forbidigo // It is the author's own.
		}
	}()

	run()
	return nil
}
