package brain

// numbersHostOf returns the module's import. The result is a concrete type for the same reason as
// languageHost.
func numbersHostOf(Host) (guestNumbersHost, bool) { return guestNumbersHost{}, true }
