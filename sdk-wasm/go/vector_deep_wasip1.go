package brain

// deepHostOf returns the module's imports. The result is a concrete type for the same reason as
// languageHost.
func deepHostOf(Host) (guestDeepHost, bool) { return guestDeepHost{}, true }
