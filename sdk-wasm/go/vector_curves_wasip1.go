package brain

// curvesHostOf returns the module's import. The result is a concrete type for the same reason as
// languageHost.
func curvesHostOf(Host) (guestCurvesHost, bool) { return guestCurvesHost{}, true }
