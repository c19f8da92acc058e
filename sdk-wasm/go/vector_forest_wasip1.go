package brain

// forestHostOf returns the module's import. The result is a concrete type for the same reason as
// languageHost.
func forestHostOf(Host) (guestForestHost, bool) { return guestForestHost{}, true }
