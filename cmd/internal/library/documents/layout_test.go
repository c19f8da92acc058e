package documents

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

const sentence = "Orvane carries freight between the ports of the northern coast, and has grown."

// checkPages compares the passages of one-page files, given by their content, with their text.
func checkPages(t *testing.T, cases map[string][2]string) {
	t.Helper()
	e := interpreter(t)
	for name, c := range cases {
		if got := placesAndTexts(readFile(t, e, onePage(c[0]).bytes())); got != "page 1: "+c[1] {
			t.Errorf("%s: got %q, want %q", name, got, c[1])
		}
	}
}

func TestTablesAreReadByRowsInAnyDrawingOrder(t *testing.T) {
	const table = "Company | Staff | Action\nOrvane | 150 | Closure\n" +
		"Kelvaros | 137 | Layoff\nPelmar | 99 | Transfer"
	cells := strings.Fields(strings.ReplaceAll(table, "|", ""))
	draw := func(order ...int) string {
		var content strings.Builder
		for _, i := range order {
			content.WriteString(lines(50+90*(i%3), 600-16*(i/3), 10, cells[i]))
		}
		return content.String()
	}
	byColumns := draw(0, 3, 6, 9, 1, 4, 7, 10, 2, 5, 8, 11)
	prose := []string{
		"The firms on the left gave", "notice in the spring, and all", "of them in time.",
	}
	checkPages(t, map[string][2]string{
		"upwards":      {draw(9, 10, 11, 8, 6, 7, 3, 4, 5, 2, 0, 1), table},
		"by columns":   {byColumns, table},
		"header last":  {draw(3, 4, 5, 6, 7, 8, 9, 10, 11, 0, 1, 2), table},
		"shuffled":     {draw(7, 2, 9, 4, 11, 0, 5, 10, 3, 8, 1, 6), table},
		"a cell ahead": {draw(0, 1, 2, 8, 3, 4, 5, 6, 7, 9, 10, 11), table},
		"empty cell":   {draw(0, 3, 6, 9, 1, 4, 10, 2, 5, 8, 11), strings.Replace(table, "137", "", 1)},
		"caption last": {byColumns + lines(50, 630, 10, "Notices"), "Notices\n\n" + table},
		"beside prose": {
			byColumns + lines(350, 600, 10, prose...), table + "\n\n" + strings.Join(prose, " "),
		},
		"centered beside a wrapped label": {
			lines(50, 600, 10, "Other", "income") + lines(150, 594, 10, "25") + lines(250, 594, 10, "55"),
			"Other income\n25 55",
		},
		"no numbers": {
			lines(50, 600, 10, "Port", "Osk", "Pell") + lines(150, 600, 10, "Open", "yes", "no"),
			"Port | Open\nOsk | yes\nPell | no",
		},
		"descriptions": {
			lines(50, 600, 10, "Item", "steel bolts with nuts", "oak planks, cut", "red paint in tins") +
				lines(250, 600, 10, "Price", "4.50", "12.00", "7.25"),
			"Item | Price\nsteel bolts with nuts | 4.50\noak planks, cut | 12.00\nred paint in tins | 7.25",
		},
	})
}

func TestColumnsAreNotReadAsRows(t *testing.T) {
	e := interpreter(t)
	long := []string{
		"ALL GOODS TRAVEL AT THE RISK", "OF THEIR OWNER UNLESS THE", "CARRIER AGREES IN WRITING",
	}
	for name, columns := range map[string][][]string{
		"narrow prose": {
			{"We go by sea", "if we can and", "by rail if not."},
			{"It is slow but", "it is cheap for", "all of us."},
		},
		"capitals":     {long, long},
		"lists":        {{"- Tea", "- Milk", "- Rice"}, {"- Oil", "- Salt", "- Flour"}},
		"line numbers": {{"7", "8", "9"}, long},
		"wrapped row":  {{"Adult", "surgical", "patients"}, {"Twice", "daily", "orally"}},
	} {
		file := onePage(lines(50, 600, 10, columns[0]...) + lines(300, 600, 10, columns[1]...))
		got := strings.Join(strings.Fields(placesAndTexts(readFile(t, e, file.bytes()))), " ")
		if got != "page 1: "+strings.Join(slices.Concat(columns...), " ") {
			t.Errorf("%s: %q", name, got)
		}
	}
}

func TestFiguresStayWithTheirLabels(t *testing.T) {
	intro := lines(50, 700, 9, sentence)
	checkPages(t, map[string][2]string{
		"label above": {
			intro + lines(50, 580, 9, "REVENUE") + lines(50, 556, 18, "7,920 million") +
				lines(50, 520, 9, "NET PROFIT") + lines(50, 496, 18, "678 million"),
			sentence + "\n\nREVENUE 7,920 million\n\nNET PROFIT 678 million",
		},
		"label below": {
			intro + lines(50, 580, 18, "$4.2bn") + lines(50, 564, 9, "Sales") +
				lines(50, 530, 18, "12%") + lines(50, 514, 9, "Growth"),
			sentence + "\n\n$4.2bn Sales\n\n12% Growth",
		},
		"answer in a form": {
			intro + lines(50, 580, 9, "Earlier claims:") + lines(50, 567, 11, "None") +
				lines(50, 544, 9, sentence),
			sentence + "\n\nEarlier claims:\n\nNone\n\n" + sentence,
		},
		"side by side": {
			intro + lines(50, 580, 9, "Sales") + lines(250, 580, 9, "Staff") +
				lines(50, 556, 18, "SEK 31 M") + lines(250, 556, 18, "1,200"),
			sentence + "\n\nSales SEK 31 M | Staff 1,200",
		},
	})
	for _, heading := range []string{"2.1 Scope", "1 FAQ", "2019 Results", "ISO 9001", "3 Methods"} {
		if (cell{text: heading}).isFigure() {
			t.Errorf("%q is taken for a figure", heading)
		}
	}
}

// inFont switches content to another font of [pdf.bytes].
func inFont(name, content string) string { return strings.ReplaceAll(content, "/F ", "/"+name+" ") }

func sideways(size int, text string) string {
	return fmt.Sprintf("BT /F %d Tf 0 1 -1 0 30 200 Tm (%s) Tj ET\n", size, text)
}

func TestRunningHeadsAreNotPlaces(t *testing.T) {
	var file pdf
	var want []string
	for i, heading := range []string{"Background", "Costs", "Findings"} {
		head := lines(50, 760, 12, fmt.Sprint(47700+i, " Gazette / Vol. 85"))
		if i == 0 {
			head = lines(50, 760, 12, "47700")
		}
		file.contents = append(file.contents, head+
			inFont("Bold", lines(50, 600, 9, heading))+lines(50, 585, 9, sentence, sentence)+
			lines(50, 20, 6, fmt.Sprint("Date 11 2014 16:21 05, 2020 Jkt 250001 PO 0 Frm ", i+1, " A"))+
			sideways(5, "printed at desk 7"))
		want = append(want, fmt.Sprintf("%s, page %d: %s %[3]s", heading, i+1, sentence))
	}
	got := placesAndTexts(readFile(t, interpreter(t), file.bytes()))
	if got != strings.Join(want, "\n") {
		t.Errorf("%q", got)
	}
}

func TestAStampInTheMarginIsNotTheTitle(t *testing.T) {
	file := onePage(sideways(20, "arXiv:0000.00000v1") + lines(90, 740, 12, "Coastal freight") +
		lines(50, 700, 10, sentence))
	found := readFile(t, interpreter(t), file.bytes())
	if p := found.Passages[0]; p.Title != "Coastal freight" || p.Place != "page 1" {
		t.Errorf("%+v", found.Passages)
	}
}

func TestSymbolsFieldsAndUnreadParts(t *testing.T) {
	e := interpreter(t)
	label := lines(50, 500, 10, "Dose:")
	beside := func(font, text string) pdf {
		return onePage(label + inFont(font, lines(80, 500, 10, text)))
	}
	widget := func(entries string) pdf {
		return pdf{
			page:     "/Annots[<</Subtype/Widget/Rect[80 497 200 510]" + entries + ">>]",
			contents: []string{label},
		}
	}
	for name, c := range map[string]struct {
		file              pdf
		want              string
		characters, parts int
	}{
		"Symbol":         {beside("Symbol", `\263\264a`), "Dose: ≥×α", 0, 0},
		"Wingdings":      {beside("Wingdings", `\374!`), "Dose: ✓\ufffd", 1, 0},
		"unnamed glyphs": {beside("Unnamed", "AB"), "Dose: \ufffd\ufffd", 2, 0},
		"slanted":        {onePage(label + "BT /F 10 Tf .7 .7 -.7 .7 300 400 Tm (low) Tj ET"), "Dose:\n\nlow", 0, 0},
		"text field":     {widget("/T(a)/FT/Tx/V(5 ml)"), "Dose: 5 ml", 0, 0},
		"check box":      {widget("/T(a)/FT/Btn/AS/Yes"), "Dose: ☒", 0, 0},
		"hidden field":   {widget("/T(a)/FT/Tx/V(secret)/F 2"), "Dose:", 0, 0},
		"password":       {widget("/T(a)/FT/Tx/V(secret)/Ff 8192"), "Dose:", 0, 0},
		"redacted field": {widget("/T(a)/V(secret)>><</Subtype/Redact/Rect[80 497 200 510]"), "Dose:", 0, 0},
		"shared field":   {widget("/Parent<</T(a)/V(5 ml)>>"), "Dose: [form field not read]", 0, 1},
		"picture":        {onePage(label + ".5 0 0 .5 0 0 cm " + picture), "Dose:\n\n[picture not read]", 0, 1},
	} {
		found := readFile(t, e, c.file.bytes())
		if got := placesAndTexts(found); got != "page 1: "+c.want ||
			found.Files[0].UnreadCharacters != c.characters || found.Files[0].UnreadParts != c.parts {
			t.Errorf("%s: %q, %+v", name, got, found.Files)
		}
	}
}

func image(x, y, width, height int) string {
	return fmt.Sprintf("q %d 0 0 %d %d %d cm BI /W 1 /H 1 /BPC 8 /CS /G ID x EI Q\n", width, height, x, y)
}

func TestSmallPicturesAreMarked(t *testing.T) {
	const mark = "[picture not read]"
	e := interpreter(t)
	dose := lines(50, 500, 10, "Take") + lines(90, 500, 10, "daily.")
	logo := image(500, 740, 60, 30)
	for name, c := range map[string]struct {
		file pdf
		want string
	}{
		"in a sentence": {onePage(dose + image(75, 498, 12, 10)), "Take " + mark + " daily."},
		"in a form": {pdf{
			extra:    []string{stream("/Subtype/Form/BBox[0 0 600 800]/Matrix[1 0 0 1 5 0]", image(0, 0, 6, 5))},
			contents: []string{dose + "2 0 0 2 65 498 cm /X Do"},
		}, "Take " + mark + " daily."},
		"apart":      {onePage(dose + image(50, 400, 90, 30) + image(50, 300, 90, 30)), "Take daily.\n\n" + mark},
		"line start": {onePage(dose + image(35, 498, 10, 10)), "Take daily.\n\n" + mark},
		"rule":       {onePage(dose + image(50, 490, 400, 2)), "Take daily."},
		"background": {onePage(image(40, 495, 200, 16) + dose), "Take daily."},
		"bullets": {
			onePage(lines(50, 500, 10, "Tea", "Rice") + image(40, 500, 6, 6) + image(40, 488, 6, 6)),
			"Tea Rice",
		},
		"repeated logo": {
			pdf{contents: []string{logo + dose, logo + lines(50, 500, 10, "Rest.")}},
			"Take daily.\n\n" + mark + "\npage 2: Rest.",
		},
	} {
		found := readFile(t, e, c.file.bytes())
		if got := placesAndTexts(found); got != "page 1: "+c.want ||
			found.Files[0].UnreadParts != strings.Count(c.want, mark) {
			t.Errorf("%s: %q, %+v", name, got, found.Files)
		}
	}
}

func TestMergedCellsAreMarked(t *testing.T) {
	const mark = " [merged cell]"
	e := interpreter(t)
	row := func(y int, texts ...string) (content string) {
		for i, text := range texts {
			content += lines(55+100*i, y, 10, text)
		}
		return content
	}
	// The borders lie at x = 50, 150, 250 and 350, and at y = 615, 595, 575 and 555.
	const frame = "50 555 300 60 re 50 595 m 350 595 l 150 555 m 150 615 l S "
	const across, down = "50 575 m 350 575 l S ", "250 555 m 250 615 l S "
	header := row(600, "Region", "Port", "Tons")
	osk, pell := row(580, "North", "Osk", "150"), row(560, "South", "Pell", "99")
	for name, c := range map[string][2]string{
		"ruled rows": {
			frame + down + "150 574.5 100 1 re f 250 574.5 100 1 re f " + header +
				row(580, "", "Osk", "open") + row(560, "North", "Pell", "shut"), "North",
		},
		"ruled columns": {
			frame + across + "250 575 m 250 615 l S " + header + osk + row(560, "South", "closed"), "closed",
		},
		"between two rows": {
			header + row(570, "North") + row(580, "", "Osk", "150") + row(560, "", "Pell", "99"), "North",
		},
		"in the first row": {header + osk + row(560, "", "Pell", "99"), "North"},
		"over two columns": {
			row(600, "Region", "Freight by port and weight") + osk + pell, "Freight by port and weight",
		},
		"centered over two": {row(600, "Region") + lines(200, 600, 10, "Freight") + osk + pell, "Freight"},
		"plain":             {header + osk + pell},
		"empty cell":        {header + row(580, "North", "", "150") + pell},
		"ruled empty cell":  {frame + across + down + header + osk + row(560, "", "Pell", "99")},
		"open header":       {frame + across + "250 555 m 250 595 l S " + header + osk + pell},
		"caption":           {lines(55, 620, 10, sentence) + header + osk + pell},
		"wrapped cell":      {header + osk + row(570, "", "Bay") + pell},
	} {
		found := readFile(t, e, onePage(c[0]).bytes())
		got, want := placesAndTexts(found), min(1, len(c[1]))
		if strings.Count(got, mark) != want || want > 0 && !strings.Contains(got, c[1]+mark) ||
			found.Files[0].MergedCells != want {
			t.Errorf("%s: %q, %+v", name, got, found.Files)
		}
	}
}
