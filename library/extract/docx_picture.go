package extract

import (
	"cmp"
	"html"
	"strings"
)

// frame is a drawing or a shape, which may hold pictures.
type frame struct {
	description string
	// floats reports that it lies outside the flow of text, and done that it needs no further mark.
	floats, done bool
}

// drawing writes the content of a frame.
func (w *word) drawing(e *element, f formatting) {
	const ruleHeightMax = 3 * 12700 // 3 points, in English Metric Units
	outer, height := w.frame, smallNumber(e.child("extent").attribute("cy"))
	w.frame = frame{
		description: cmp.Or(e.child("docPr").attribute("descr"), e.attribute("alt")),
		floats:      e.name == "anchor" || strings.Contains(e.attribute("style"), "position:absolute"),
		// The picture of an embedded object is its preview.
		done: outer.done || e.attribute("hr") == "t" || 0 < height && height <= ruleHeightMax ||
			e.child("OLEObject") != nil || e.child("control") != nil,
	}
	for _, extension := range e.child("docPr", "extLst").all() {
		w.frame.done = w.frame.done || isOn(toggle(extension.child("decorative")))
	}
	w.inline(e, f)
	w.frame = outer
}

// picture marks an image. One that floats or begins a paragraph outside a table may be a logo or a
// bullet, and is marked only the first time.
func (w *word) picture(e *element, f formatting) {
	id := cmp.Or(e.attribute("embed"), e.attribute("link"), e.attribute("id"), e.attribute("href"))
	leads := w.out.Len() == 0
	if id == "" || w.frame.done || w.pictures[id] && (w.frame.floats || leads && !w.flat) {
		return
	}
	w.pictures[id], w.frame.done = true, true
	mark := w.unread("picture")
	switch {
	case w.frame.floats, !w.flat && (f.name == "title" || f.headingLevel() > 0):
		w.pending = append(w.pending, aside{label: mark})
	case w.flat && leads && w.frame.description != "":
		// As in HTML, a check mark in a cell is known by its description.
		w.out.WriteString(" [picture not read: " + html.EscapeString(label(w.frame.description)) + "] ")
	default:
		w.out.WriteString(mark)
	}
}
