//go:build !wasip1

package brain

// curvesHostOf returns h as a CurvesHost, or false if it is not one.
func curvesHostOf(h Host) (CurvesHost, bool) {
	curves, ok := h.(CurvesHost)
	return curves, ok
}
