package main

import (
	"cmp"
	"fmt"
	"os"
	"strings"

	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
)

// userLanguage is the tag of the language that the user wants to read, as the environment has it:
// "pt-BR" for a locale like pt_BR.UTF-8@x. It is empty where no language is set.
func userLanguage() string {
	locale := cmp.Or(os.Getenv("LC_ALL"), os.Getenv("LC_MESSAGES"), os.Getenv("LANG"))
	language, _, _ := strings.Cut(locale, "@")
	language, _, _ = strings.Cut(language, ".")
	if language == "C" || language == "POSIX" {
		return ""
	}
	return strings.ReplaceAll(language, "_", "-")
}

// noticeIgnored tells on standard error that a Brain's texts are damaged.
func (g *globals) noticeIgnored(words about.Words) error {
	if words.Problem == "" || g.quiet {
		return nil
	}
	if _, err := fmt.Fprintln(g.err, display.Plain(words.Problem)); err != nil {
		return fmt.Errorf("write notice: %w", err)
	}
	return nil
}
