package serve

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

// door is a file that leads a browser to a link. Others see the command lines of this machine's
// processes, but not the file; so no command line has the link's code.
type door struct{ path string }

// open shows the link in the person's browser, if this is a machine with a screen.
func (d *door) open(ctx context.Context, link string) error {
	program, args := browserCommand()
	if program == "" {
		return nil
	}

	file, err := os.CreateTemp("", "cerberus-web-*.html") // with mode 0600
	if err != nil {
		return fmt.Errorf("create redirect file: %w", err)
	}

	d.path = file.Name()
	_, err = fmt.Fprintf(file, "<!doctype html><meta charset=\"utf-8\"><title>cerberus</title>\n"+
		"<meta http-equiv=\"refresh\" content=\"0;url=%s\">\n", html.EscapeString(link))
	if err := errors.Join(err, file.Close()); err != nil {
		return fmt.Errorf("write redirect file: %w", err)
	}

	//nolint:gosec // the program is the system's own
	c := exec.CommandContext(context.WithoutCancel(ctx), program, append(args, d.path)...)
	if err := c.Start(); err != nil {
		return fmt.Errorf("start %s: %w", program, err)
	}

	go func() { _ = c.Wait() }() // it says nothing that helps: the link is printed as well

	return nil
}

// close removes the file: its link was used, or ran out.
func (d *door) close() error {
	path := d.path
	d.path = ""
	if path == "" {
		return nil
	}
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("remove redirect file: %w", err)
	}
	return nil
}

// browserCommand is what opens a file in the person's browser; empty where there is no screen.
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
