package impute

import (
	"errors"
	"math"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/plugins/medical/features"
)

// Header is the first line of a table of models.
const Header = "# exam\tcolumn\tmean\tgradient\tneutral\t" +
	"covariances with the elements above and itself; all in units of 0.0001\n"

// Scale is the factor between a model's numbers and the integers in its table. A guest parses the
// table for each request, and integers take it much less time than floats.
const Scale = 1e4

// leading is the number of values in a line before its covariances.
const leading = 3

// ErrTable is returned if a table does not fit the columns of an exam.
var ErrTable = errors.New("malformed table of estimates: train the Brain again")

// Format returns the lines of an exam in a table, one for each element.
func (m *Model) Format(exam *features.Exam) string {
	var b strings.Builder
	for i, column := range elementColumns(exam) {
		b.WriteString(exam.Name + "\t" + column)

		values := []float64{m.Mean[i], m.Gradient[i], m.Neutral[i]}
		for _, v := range append(values, m.Covariance[i][:i+1]...) {
			b.WriteString("\t" + strconv.Itoa(int(math.Round(v*Scale))))
		}
		b.WriteString("\n")
	}
	return b.String()
}

// Parse reads the model of one exam from a table.
func Parse(table string, exam *features.Exam) (*Model, error) {
	columns := elementColumns(exam)
	m := new(Model)
	for line := range strings.SplitSeq(table, "\n") {
		rest, ok := strings.CutPrefix(line, exam.Name+"\t")
		if !ok {
			continue
		}

		element := len(m.Mean)
		column, cells, _ := strings.Cut(rest, "\t")
		if element == len(columns) || column != columns[element] {
			return nil, ErrTable
		}
		values, err := parseValues(cells, leading+element+1)
		if err != nil {
			return nil, err
		}

		m.Mean = append(m.Mean, values[0])
		m.Gradient = append(m.Gradient, values[1])
		m.Neutral = append(m.Neutral, values[2])
		m.Covariance = append(m.Covariance, make([]float64, len(columns)))
		for k, c := range values[leading:] {
			m.Covariance[element][k] = c
			m.Covariance[k][element] = c
		}
	}

	if len(m.Mean) != len(columns) {
		return nil, ErrTable
	}
	return m, nil
}

// parseValues reads exactly count scaled integers, separated by tabs.
func parseValues(cells string, count int) ([]float64, error) {
	values := make([]float64, 0, count)
	start := 0
	for end := range len(cells) + 1 {
		if end < len(cells) && cells[end] != '\t' {
			continue
		}

		n, err := strconv.Atoi(cells[start:end])
		if err != nil || n < math.MinInt32 || n > math.MaxInt32 || len(values) == count {
			return nil, ErrTable
		}
		values = append(values, float64(n)/Scale)
		start = end + 1
	}

	if len(values) < count {
		return nil, ErrTable
	}
	return values, nil
}
