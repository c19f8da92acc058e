package cli

import (
	"cmp"
	"os"
	"strings"
)

// UserLanguage returns the tag of the language in the environment, such as "pt-BR" for the locale
// pt_BR.UTF-8@x. It returns "" if no language is set.
func UserLanguage() string {
	locale := cmp.Or(os.Getenv("LC_ALL"), os.Getenv("LC_MESSAGES"), os.Getenv("LANG"))
	language, _, _ := strings.Cut(locale, "@")
	language, _, _ = strings.Cut(language, ".")
	if language == "C" || language == "POSIX" {
		return ""
	}
	return strings.ReplaceAll(language, "_", "-")
}
