// Package ingesttest writes workbooks for tests.
package ingesttest

import (
	"archive/zip"
	"bytes"
	"fmt"
	"html"
	"strconv"
	"strings"
	"testing"
)

// A Sheet has a line of Text for each row, with commas between the cells.
type Sheet struct {
	Name, Text string
	Hidden     bool
}

// Workbook returns an xlsx file with some sheets.
func Workbook(t testing.TB, sheets ...Sheet) []byte {
	t.Helper()
	var file bytes.Buffer
	archive := zip.NewWriter(&file)
	add := func(name, content string) {
		part, err := archive.CreateHeader(&zip.FileHeader{Name: name})
		if err == nil {
			_, err = part.Write([]byte(content))
		}
		if err != nil {
			t.Fatal(err)
		}
	}

	var index, links strings.Builder
	for i, s := range sheets {
		state := "visible"
		if s.Hidden {
			state = "hidden"
		}
		fmt.Fprintf(&index, `<sheet name=%q id="%d" state=%q/>`, s.Name, i, state)
		fmt.Fprintf(&links, `<Relationship Id="%d" Type="x/worksheet" Target="%[1]d.xml"/>`, i)
		add(fmt.Sprint(i, ".xml"), rowsOf(s.Text))
	}
	add("workbook.xml", index.String())
	add("_rels/workbook.xml.rels", links.String())
	add("_rels/.rels", `<Relationship Type="x/officeDocument" Target="workbook.xml"/>`)

	if err := archive.Close(); err != nil {
		t.Fatal(err)
	}
	return file.Bytes()
}

func rowsOf(text string) string {
	var rows strings.Builder
	for line := range strings.Lines(text) {
		rows.WriteString("<row>")
		for cell := range strings.SplitSeq(strings.TrimSuffix(line, "\n"), ",") {
			if _, err := strconv.ParseFloat(cell, 64); err == nil {
				fmt.Fprintf(&rows, "<c><v>%s</v></c>", cell)
			} else {
				fmt.Fprintf(&rows, `<c t="inlineStr"><is><t>%s</t></is></c>`, html.EscapeString(cell))
			}
		}
		rows.WriteString("</row>")
	}
	return "<sheetData>" + rows.String() + "</sheetData>"
}
