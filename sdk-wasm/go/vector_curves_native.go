//go:build !wasip1

package brain

// curvesHostOf returns h as a CurvesHost, or false if it is not one.
func curvesHostOf(h Host) (CurvesHost, bool) {
	curves, ok := h.(CurvesHost)
	return curves, ok
}

// deepHostOf returns h as a DeepHost, or false if it is not one.
func deepHostOf(h Host) (DeepHost, bool) {
	deep, ok := h.(DeepHost)
	return deep, ok
}
