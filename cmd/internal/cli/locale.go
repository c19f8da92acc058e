package cli

import (
	"cmp"
	"os"
	"strings"
)

// UserLanguage is the tag of the language that the user wants to read, as the environment has it:
// "pt-BR" for a locale like pt_BR.UTF-8@x. It is empty where no language is set.
func UserLanguage() string {
	locale := cmp.Or(os.Getenv("LC_ALL"), os.Getenv("LC_MESSAGES"), os.Getenv("LANG"))
	language, _, _ := strings.Cut(locale, "@")
	language, _, _ = strings.Cut(language, ".")
	if language == "C" || language == "POSIX" {
		return ""
	}
	return strings.ReplaceAll(language, "_", "-")
}
