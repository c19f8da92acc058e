//go:build !wasip1

package brain

// languageHost returns h as a LanguageHost, or nil if it is not one.
func languageHost(h Host) LanguageHost {
	language, _ := h.(LanguageHost)
	return language
}
