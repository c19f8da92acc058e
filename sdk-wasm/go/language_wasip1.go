package brain

// languageHost returns the module's imports.
func languageHost(Host) LanguageHost { return guestLanguageHost{} }
