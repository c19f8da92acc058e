package main

import (
	"fmt"
	"html"
	"math"
	"strings"

	"github.com/cerberus-host/cerberus/internal/benchfile"
)

// The layout of the chart, in pixels.
const (
	margin      = 16
	titleHeight = 44
	nameWidth   = 104
	panelWidth  = 236
	// valueWidth is the part of a panel that is kept free for the label of the longest bar.
	valueWidth    = 56
	headingHeight = 34
	lineHeight    = 19
	barHeight     = 13
	columns       = 3
)

// chartStyle has its own background, because a page's theme may differ from the system's.
const chartStyle = `<style>
text { font: 12px system-ui, sans-serif; fill: #1f2328 }
.heading { font-weight: 600 }
.title { font-size: 15px; font-weight: 600 }
.paper { fill: #ffffff }
.ours { fill: #0969da }
.peer { fill: #8c959f }
@media (prefers-color-scheme: dark) {
  text { fill: #e6edf3 }
  .paper { fill: #0d1117 }
  .ours { fill: #4493f8 }
  .peer { fill: #6e7681 }
}
</style>
`

// chart draws a panel of bars for each ring and operation. Each panel has its own linear scale,
// which starts at zero.
func chart(f *benchfile.Peers) string {
	const title = "Milliseconds on one core (shorter is faster; each panel has its own scale)"
	groups := races(f)
	panelHeight := headingHeight + lineHeight*len(groups[0])
	width := 2*margin + nameWidth + columns*panelWidth
	height := titleHeight + panelHeight*len(groups)/columns
	var b strings.Builder
	fmt.Fprintf(&b, `<svg xmlns="http://www.w3.org/2000/svg" width="%d" height="%d" `+
		`viewBox="0 0 %[1]d %[2]d" role="img">`+"\n<title>%s</title>\n", width, height, title)
	b.WriteString(chartStyle + `<rect class="paper" width="100%" height="100%" rx="6"/>` + "\n")
	label(&b, margin, margin+barHeight, "title", title)
	for i, group := range groups {
		x, y := margin+nameWidth+i%columns*panelWidth, titleHeight+i/columns*panelHeight
		label(&b, x, y+barHeight, "heading", group[0].Op+", "+ring(group[0]))
		longest := 0.0
		for _, row := range group {
			longest = max(longest, row.NS)
		}
		for _, row := range group {
			y += lineHeight
			class, length := "peer", max(1, int(math.Round((panelWidth-valueWidth)*row.NS/longest)))
			if ours(row) {
				class = "ours"
			}
			if i%columns == 0 {
				label(&b, margin, y+barHeight, "name", row.Library)
			}
			fmt.Fprintf(&b, `<rect class="%s" x="%d" y="%d" width="%d" height="%d"/>`+"\n",
				class, x, y+2, length, barHeight)
			label(&b, x+length+4, y+barHeight, "value", millis(row.NS))
		}
	}
	return b.String() + "</svg>\n"
}

func label(b *strings.Builder, x, y int, class, text string) {
	fmt.Fprintf(b, `<text class="%s" x="%d" y="%d">%s</text>`+"\n", class, x, y,
		html.EscapeString(text))
}
