package webui

import (
	"math"
	"slices"
)

const (
	// histogramBins is the number of bars. histogramRowsMin is the fewest scores that get a histogram.
	histogramBins, histogramRowsMin = 20, 5
	// histogramHeight is the height of the tallest bar, in the units of the picture's view box.
	histogramHeight = 100
)

// histogram is the distribution of one number over the answers to a table.
type histogram struct {
	Label string
	// Low and High are the ends of the axis, and Peak is the largest count.
	Low, High string
	Peak      int
	Bars      []histogramBar
}

// A histogramBar counts the scores from From up to To. X, Y and Height place it in the picture.
type histogramBar struct {
	From, To            string
	Count, X, Y, Height int
}

// newHistogram returns the histogram of some finite scores, or nil if they are too few.
// Probabilities have the axis from 0 to 1, and other scores that of their own range.
func newHistogram(label string, scores []float64, probabilities bool) *histogram {
	if len(scores) < histogramRowsMin {
		return nil
	}
	low, high := slices.Min(scores), slices.Max(scores)
	if probabilities {
		low, high = 0, 1
	}
	width := high/histogramBins - low/histogramBins // The difference itself could overflow.
	if width == 0 {
		return nil
	}
	var counts [histogramBins]int
	for _, score := range scores {
		counts[int(min(max(math.Floor(score/width-low/width), 0), histogramBins-1))]++
	}
	h := &histogram{Label: label, Low: figure(low), High: figure(high), Peak: slices.Max(counts[:])}
	for i, count := range counts {
		// Rounding up keeps a single outlier visible.
		height := (count*histogramHeight + h.Peak - 1) / h.Peak
		h.Bars = append(h.Bars, histogramBar{
			From: figure(low + float64(i)*width), To: figure(low + float64(i+1)*width), Count: count,
			X: i, Y: histogramHeight - height, Height: height,
		})
	}
	return h
}
