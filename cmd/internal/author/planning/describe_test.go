package planning

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc"
)

func gallery(columns int) planner {
	return nativePlanner(func(b *calc.Brain) {
		faces := b.Table("t.csv")
		x := calc.Encrypt(b.Array("embedding", columns, -1, 1, ""))

		var cosines []calc.Value
		for _, row := range faces.Rows() {
			cosines = append(cosines, x.Dot(row))
		}
		b.LabelLargest(calc.Join(cosines...).Decrypt(0.01), faces.Names())
	})
}

func TestTableMayExceedARequestAndAVector(t *testing.T) {
	const rows, columns = 400, 512
	text := "name" + strings.Repeat(",e", columns)
	for i := range rows {
		text += fmt.Sprint("\np", i, strings.Repeat(fmt.Sprintf(",0.%03d4567890121", 100+i), columns))
	}
	if len(text) < abi.VectorLengthMax*bytesPerNumber {
		t.Fatalf("the table has only %d bytes", len(text))
	}

	d, err := gallery(columns).describe(t.Context(), withTable(text).ReadTable)
	if err != nil {
		t.Fatal(err)
	}
	if d.publicTables["table:t.csv"] != text || len(d.stored) > 4000 {
		t.Errorf("the table has changed, or the module takes %d bytes of it", len(d.stored))
	}
}

func TestSavedFormsOfATableGiveTheSameBrain(t *testing.T) {
	plain, err := gallery(2).planBrain(t.Context(), withTable("name,x,y\na,0.5,1\nb,0,-1\n"))
	if err != nil {
		t.Fatal(err)
	}

	const text = "\ufeffid,x,note,y,\r\na,5E-01,old,1.0,\r\nb,0,,-1,\r\n,,,,\r\n"
	saved, err := gallery(2).planBrain(t.Context(), withTable(text))
	if err != nil {
		t.Fatal(err)
	}

	if saved.stored != plain.stored || !slices.Equal(saved.Model, plain.Model) ||
		!slices.Equal(saved.Choices, plain.Choices) {
		t.Error("the module, the model or the choices differ")
	}
	if len(saved.Notes) != 1 || !strings.HasSuffix(saved.Notes[0], "without numbers: note") {
		t.Errorf("the notes are %q", saved.Notes)
	}
}

func TestRowOfTotalsGetsANote(t *testing.T) {
	d, err := gallery(1).describe(t.Context(), withTable("name,x\na,1\nb,2\nTOTAL,3").ReadTable)
	if err != nil || !strings.Contains(fmt.Sprint(d.tableNotes()), `"TOTAL"`) {
		t.Errorf("got %+v, %v", d, err)
	}
}

func TestTablesAreTooLargeTogether(t *testing.T) {
	p := nativePlanner(func(b *calc.Brain) { b.Table("t.csv"); b.Table("u.csv") })
	_, err := p.describe(t.Context(), func(file string) ([]byte, error) {
		if file == "t.csv" {
			return []byte("name,x\na,1\n"), nil
		}
		return make([]byte, TablesBytesMax), nil
	})
	if !errors.Is(err, ErrTablesTooLarge) {
		t.Errorf("got %v", err)
	}
}

func TestEarlierPlannerKeepsItsTablesInTheModule(t *testing.T) {
	// Such a planner returns its tables as it has got them.
	earlier := planner(func(_ context.Context, r *hostcall.Request) (map[string][]float64, error) {
		request, _ := r.Text(requestField)
		response := entries{"report": `{"variants":1}`, "stored": "6:public0:", "tables": request}
		if request == "" {
			response = entries{"missing": "t.csv", "mistake": "cannot read the table"}
		}
		return map[string][]float64{"response": pack(response.text())}, nil
	})

	d, err := earlier.describe(t.Context(), withTable("name,x\ra,1.0").ReadTable)
	if err != nil || d.stored != "6:public0:11:table:t.csv12:name,x\na,1.0" {
		t.Errorf("got %+v, %v", d, err)
	}
}
