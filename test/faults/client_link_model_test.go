package faults_test

import (
	"encoding/csv"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

// sample returns the absolute path of a file in the test data of the commands.
func sample(t *testing.T, name string) string {
	t.Helper()
	path, err := filepath.Abs(filepath.Join("../../cmd/internal", name))
	if err != nil {
		t.Fatal(err)
	}
	return path
}

// read returns the text of a file.
func read(t *testing.T, path string) string {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

// A sealed table gets the trained model's label on every row and is paid for once, whether its link
// returns or the command is run again.
func TestClientLinkDuringSealedTable(t *testing.T) {
	const copies = 3
	s, users := buyers(t, "--memory-bytes", "4GiB")
	users = users[:4]
	iris := sample(t, "author/importer/testdata/trained/iris")
	header, rows, _ := strings.Cut(read(t, filepath.Join(iris, "rows.csv")), "\n")
	want := slices.Repeat(strings.Fields(read(t, filepath.Join(iris, "answers.txt"))), copies)
	table := header + "\n" + strings.Repeat(rows, copies)
	if err := os.WriteFile(filepath.Join(s.dir, "rows.csv"), []byte(table), 0o600); err != nil {
		t.Fatal(err)
	}
	s.admin.must("brain", "import", filepath.Join(iris, "model.onnx"), "--name", "iris", "--sealed",
		"--data", filepath.Join(iris, "rows.csv"))
	s.admin.must("seal", "publish", "iris.wasm", "--price", "0.01", "--allow", "anybody=100000",
		"--allow-copy", "--member", s.addresses[0], "--member", s.addresses[1])

	before := balances(users)
	for round, outage := range []time.Duration{40 * time.Second, 0} {
		name := "scores-" + outage.String() + ".csv"
		args := []string{
			"ask", "iris", "@rows.csv", "--max-price", "0.01", "--out", homeDir + "/" + name,
			"--wait", (3*outage + 5*time.Second).String(),
		}
		for i, o := range s.cutDuring(users, outage, args...) {
			if outage == 0 && o.code == exitUnreachable {
				o = users[i].run(args...)
			}
			if o.code != 0 {
				t.Fatalf("outage %v: exit %d: %s", outage, o.code, o.stderr)
			}
			got := labels(t, read(t, filepath.Join(users[i].home, name)))
			if !slices.Equal(got, want) {
				t.Errorf("outage %v: client %d got the labels %v, want %v", outage, i, got, want)
			}
			// A session whose link broke may be booked only when it expires.
			if paid, rows := before[i]-users[i].free(), (round+1)*len(want); paid > rows {
				t.Errorf("outage %v: client %d paid for %d rows of %d: %s", outage, i, paid, rows, o.stderr)
			}
		}
	}
}

// labels returns the column "answer" of a CSV file.
func labels(t *testing.T, text string) (list []string) {
	t.Helper()
	records, err := csv.NewReader(strings.NewReader(text)).ReadAll()
	if err != nil || len(records) == 0 || !slices.Contains(records[0], "answer") {
		t.Fatalf("%v: %.200s", err, text)
	}
	for _, record := range records[1:] {
		list = append(list, record[slices.Index(records[0], "answer")])
	}
	return list
}

// A chat whose link returns gives the text that the model gives locally. Otherwise it exits with 5
// after a prefix of that text. It is never charged more than it prints.
func TestClientLinkDuringChat(t *testing.T) {
	s, users := buyers(t)
	users = users[:4]
	s.admin.must("brain", "import", sample(t, "language/convert/testdata/llama"), "--name", "llama")
	s.admin.must("brain", "register", "llama.wasm", "--brain", "2", "--activate")
	s.admin.must("brain", "price", "2", "0.64")
	chat := []string{"a confidential question", "--max-tokens", "40", "--seed", "5"}
	want := s.admin.must(slices.Concat([]string{"chat", "llama.wasm", "--local"}, chat)...)
	cost := regexp.MustCompile(`([\d.]+) units`)
	before, printed := balances(users), make([]int, len(users))
	for _, outage := range []time.Duration{40 * time.Second, 0} {
		args := slices.Concat([]string{"chat", "llama"}, chat, []string{
			"--max-price", "0.64", "--wait", (3*outage + 5*time.Second).String(),
		})
		for i, o := range s.cutDuring(users, outage, args...) {
			whole := o.code == 0 && o.stdout == want
			cut := outage == 0 && o.code == exitUnreachable &&
				strings.HasPrefix(want, strings.TrimSuffix(o.stdout, "\n"))
			if !whole && !cut {
				t.Errorf("outage %v: exit %d and %q, want %q: %s", outage, o.code, o.stdout, want, o.stderr)
			}
			if all := cost.FindAllStringSubmatch(o.stderr, -1); len(all) > 0 {
				printed[i] += hundredths(all[len(all)-1][1]) + 1 // both sides are rounded
			}
			if paid := before[i] - users[i].free(); paid > printed[i] {
				t.Errorf("outage %v: client %d paid %d hundredths: %s", outage, i, paid, o.stderr)
			}
		}
	}
}
