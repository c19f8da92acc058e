package brain

// curvesHostOf returns the module's import. The result is a concrete type for the same reason as
// languageHost.
func curvesHostOf(Host) (guestCurvesHost, bool) { return guestCurvesHost{}, true }

// deepHostOf returns the module's imports. The result is a concrete type for the same reason as
// languageHost.
func deepHostOf(Host) (guestDeepHost, bool) { return guestDeepHost{}, true }
