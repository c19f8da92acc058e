package brain

// languageHost is a concrete type in a module. A conversion to [LanguageHost] would reorder the type
// descriptors of this package, and so change the digests of Brains that never use it.
type languageHost = guestLanguageHost

// languageHostOf returns the module's imports.
func languageHostOf(Host) (languageHost, bool) { return languageHost{}, true }
