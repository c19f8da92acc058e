//go:build !wasip1

package brain

type languageHost = LanguageHost

// languageHostOf returns h as a LanguageHost, or false if it is not one.
func languageHostOf(h Host) (languageHost, bool) {
	language, ok := h.(LanguageHost)
	return language, ok
}
