package squeeze

import (
	"fmt"
	"html"
	"strings"

	"github.com/cerberus-host/cerberus/fhe"
)

// PictureStepsMax is the largest number of steps that [Picture] draws.
const PictureStepsMax = 1 << 14

// Sizes of a picture, in pixels.
const (
	cellSize    = 12
	cellGap     = 4
	pictureHead = 48
	pictureSide = 64
)

// drawn is a step's place in the picture: stage is the length of the longest way to it, row
// counts the steps of the same stage and level.
type drawn struct{ stage, level, row int }

// Picture draws a valid Plan as an SVG document: a band for each level, the highest on top, and
// dependent steps from left to right. It returns [fhe.ErrLimit] for a Plan of more than
// [PictureStepsMax] steps.
func Picture(p *fhe.Plan) (string, error) {
	if len(p.Steps) > PictureStepsMax {
		return "", fmt.Errorf("%w: a diagram of %d steps, more than %d", fhe.ErrLimit, len(p.Steps),
			PictureStepsMax)
	}
	at := make([]drawn, p.Registers)
	rows := make(map[drawn]int) // how many steps share a stage and a level
	height := make([]int, p.Params.QCount())
	last := 0
	put := func(r fhe.Reg, stage, level int) {
		key := drawn{stage: stage, level: level}
		at[r] = drawn{stage, level, rows[key]}
		rows[key]++
		height[level] = max(height[level], rows[key])
		last = max(last, stage)
	}
	for _, in := range p.Inputs {
		for k := range in.Count {
			put(in.Reg+fhe.Reg(k), 0, in.Level)
		}
	}
	for _, s := range p.Steps {
		stage := at[s.A].stage
		if s.B != fhe.NoReg {
			stage = max(stage, at[s.B].stage)
		}
		put(s.Out, stage+1, s.Level)
	}
	const pitch = cellSize + cellGap
	top := make([]int, len(height))
	y := pictureHead
	for level := len(height) - 1; level >= 0; level-- {
		top[level] = y
		if height[level] > 0 {
			y += height[level]*pitch + cellGap
		}
	}
	d := &drawing{plan: p, at: at, top: top}
	d.head(pictureSide+(last+1)*pitch, y)
	for level, h := range height {
		if h > 0 {
			d.printf(`<text x="4" y="%d">level %d</text>`, top[level]+cellSize, level)
		}
	}
	d.steps()
	d.printf("</svg>")
	return d.String(), nil
}

// drawing writes the elements of a picture.
type drawing struct {
	strings.Builder
	plan *fhe.Plan
	at   []drawn
	top  []int
}

func (d *drawing) printf(format string, args ...any) {
	fmt.Fprintf(&d.Builder, format+"\n", args...)
}

func (d *drawing) head(width, height int) {
	kinds := []fhe.StepOp{
		fhe.StepRelin, fhe.StepRotate, fhe.StepDecompose, fhe.StepRescale, fhe.StepTensor,
		fhe.StepMulConst, fhe.StepAdd,
	}
	const legend = 88
	d.printf(`<svg xmlns="http://www.w3.org/2000/svg" width="%d" height="%d" `+
		`font-family="sans-serif" font-size="11">`, max(width, legend*len(kinds)), height)
	d.printf(`<rect width="100%%" height="100%%" fill="#fff"/>`)
	d.printf(`<text x="4" y="14">%.1f FHE steps in %d operations, %s</text>`,
		Count(d.plan).Steps(), len(d.plan.Steps), d.plan.Params)
	for i, op := range kinds {
		d.printf(`<rect x="%d" y="22" width="%d" height="%d" fill="%s"/><text x="%d" y="32">%s</text>`,
			4+i*legend, cellSize, cellSize, colour(op), 20+i*legend, op)
	}
}

// steps draws the ways first, so that steps lie above them.
func (d *drawing) steps() {
	const half = cellSize / 2
	for _, s := range d.plan.Steps {
		x, y := d.corner(s.Out)
		for _, operand := range []fhe.Reg{s.A, s.B} {
			if operand != fhe.NoReg {
				fromX, fromY := d.corner(operand)
				d.printf(`<path d="M%d %dL%d %d" stroke="#ccc"/>`, fromX+cellSize, fromY+half, x, y+half)
			}
		}
	}
	cell := func(r fhe.Reg, fill, what string) {
		x, y := d.corner(r)
		d.printf(`<rect x="%d" y="%d" width="%d" height="%d" fill="%s"><title>r%d %s</title></rect>`,
			x, y, cellSize, cellSize, fill, r, what)
	}
	for _, in := range d.plan.Inputs {
		for k := range in.Count {
			cell(in.Reg+fhe.Reg(k), "#000", "input "+html.EscapeString(in.Name))
		}
	}
	for _, s := range d.plan.Steps {
		cell(s.Out, colour(s.Op), s.Op.String())
	}
}

func (d *drawing) corner(r fhe.Reg) (x, y int) {
	const pitch = cellSize + cellGap
	c := d.at[r]
	return pictureSide + c.stage*pitch, d.top[c.level] + c.row*pitch
}

// colour groups the kinds of steps by what they cost: red and orange switch keys.
func colour(op fhe.StepOp) string {
	switch op {
	case fhe.StepRelin, fhe.StepLift:
		return "#c0392b"
	case fhe.StepRotate, fhe.StepRotateExtended:
		return "#e67e22"
	case fhe.StepDecompose:
		return "#f1c40f"
	case fhe.StepRescale, fhe.StepModDown:
		return "#8e44ad"
	case fhe.StepTensor:
		return "#2980b9"
	case fhe.StepMulConst, fhe.StepMulInt, fhe.StepExtend:
		return "#5dade2"
	default:
		return "#aab7b8"
	}
}
