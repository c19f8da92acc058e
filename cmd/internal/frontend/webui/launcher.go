package webui

import (
	"context"
	"errors"
	"fmt"
	"html"
	"io/fs"
	"os"
	"os/exec"
	"runtime"
)

// A Launcher leads the user's browser to a sign-in link. Other users can read the command lines of
// this machine, so the link is in a private file, and the browser gets only that file's name.
type Launcher struct{ path string }

// Open shows a link in the browser, if this machine has a screen.
func (l *Launcher) Open(ctx context.Context, link string) error {
	program, args := browserCommand()
	if program == "" {
		return nil
	}

	file, err := os.CreateTemp("", "cerberus-web-*.html") // Its mode is 0600.
	if err != nil {
		return fmt.Errorf("create redirect file: %w", err)
	}

	l.path = file.Name()
	_, err = fmt.Fprintf(file, "<!doctype html><meta charset=\"utf-8\"><title>cerberus</title>\n"+
		"<meta http-equiv=\"refresh\" content=\"0;url=%s\">\n", html.EscapeString(link))
	if err := errors.Join(err, file.Close()); err != nil {
		return fmt.Errorf("write redirect file: %w", err)
	}

	//nolint:gosec // the program is the system's own
	c := exec.CommandContext(context.WithoutCancel(ctx), program, append(args, l.path)...)
	if err := c.Start(); err != nil {
		return fmt.Errorf("start %s: %w", program, err)
	}

	// A failure of the browser needs no report, since the user also gets the link.
	go func() { _ = c.Wait() }()
	return nil
}

// Close removes the file, once its link was used or has expired. The launcher can be opened again.
func (l *Launcher) Close() error {
	path := l.path
	l.path = ""
	if path == "" {
		return nil
	}
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("remove redirect file: %w", err)
	}
	return nil
}

// browserCommand returns the command that opens a file in the user's browser. program is empty if
// there is no screen.
func browserCommand() (program string, args []string) {
	switch runtime.GOOS {
	case "darwin":
		return "open", nil
	case "windows":
		return "rundll32", []string{"url.dll,FileProtocolHandler"}
	}
	if os.Getenv("DISPLAY") == "" && os.Getenv("WAYLAND_DISPLAY") == "" ||
		os.Getenv("SSH_CONNECTION") != "" {
		return "", nil
	}
	return "xdg-open", nil
}
