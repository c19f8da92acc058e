package main

import (
	"bytes"
	"encoding/base64"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"math"
	"math/big"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"

	"github.com/cerberus-host/cerberus/internal/learn"
	"github.com/cerberus-host/cerberus/internal/slowtest"
	"github.com/cerberus-host/cerberus/internal/study"
)

// One patient of the first site has this name and dose. The study reads only the dose.
const (
	plantedName = "Quillfeather"
	plantedDose = 731.8264519037
)

const plantedStudy = `{
  "study": 1, "name": "planted", "purpose": "canary-in-the-study-file", "ends": %q, "sites": ["%s"],
  "columns": [{"name": "dose", "range": [0, 1000]}, {"name": "ill", "values": ["no", "yes"]}],
  "analyses": [{"mean": "dose", "by": "ill"}, {"logistic": "ill", "on": ["dose"]}]
}`

// TestNodesNeverSeeASitesNumbers runs a study on three nodes. It then searches their disks and logs
// for a planted patient, for each site's sums and for their total. The search must find the study's
// file there, and the patient on the site's disk.
func TestNodesNeverSeeASitesNumbers(t *testing.T) {
	t.Parallel()
	slowtest.Only(t)
	r := &plantedRun{t: t, work: t.TempDir()}
	nodes := r.startNodes()
	sites := []string{"north", "south", "east"}
	s := r.open(sites)

	needles := patientNeedles()
	total := make(fr.Vector, s.Len())
	var joins []func() string
	for i, site := range sites {
		sums := r.writeTable(s, site, i)
		needles = append(needles, sumNeedles(t, site+"'s sum", sums)...)
		total.Add(total, sums)
		joins = append(joins, r.start(site, "study join planted "+site+".csv --names names.csv --yes"))
	}
	for _, wait := range joins {
		wait()
	}
	if out := r.run("admin", "study result planted"); !strings.Contains(out, "120 rows from 3 sites") {
		t.Fatalf("the report is:\n%s", out)
	}
	needles = append(needles, sumNeedles(t, "the total", total)...)

	canary := needle{"canary", []byte(s.Purpose)}
	found := make(map[string][]string)
	for i, node := range nodes {
		node.stop(t)
		_, err := scanFolder(r.dataDir(i), append(slices.Clip(needles), canary), found)
		r.must(err)
		r.must(scan(strings.NewReader(node.log.String()), needles, "a log", found))
	}
	for _, n := range needles {
		if where := found[n.name]; where != nil {
			t.Errorf("%s is in %s", n.name, where[0])
		}
	}
	own := make(map[string][]string)
	_, err := scanFolder(filepath.Join(r.work, "north.csv"), needles, own)
	r.must(err)
	if found[canary.name] == nil || own["the name"] == nil || own["the dose as text"] == nil {
		t.Errorf("the search is blind: it found %v on the nodes and %v at the site", found, own)
	}
}

// A plantedRun runs commands for several users, whose homes are in one directory.
type plantedRun struct {
	t    *testing.T
	work string
	urls []string
}

func (r *plantedRun) must(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

func (r *plantedRun) write(name, text string) {
	r.t.Helper()
	r.must(os.WriteFile(filepath.Join(r.work, name), []byte(text), 0o600))
}

// start starts a command, and returns a function that waits for its output.
func (r *plantedRun) start(user, line string) func() string {
	r.t.Helper()
	var stdout, stderr bytes.Buffer
	cmd := exec.CommandContext(r.t.Context(), "cerberus", strings.Fields(line)...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = r.work, &stdout, &stderr
	cmd.Env = append(os.Environ(), "CERBERUS_HOME="+filepath.Join(r.work, user),
		"CERBERUS_NODE="+strings.Join(r.urls, ","))
	r.must(cmd.Start())
	return func() string {
		if err := cmd.Wait(); err != nil {
			r.t.Fatalf("%s: cerberus %s: %v\n%s", user, line, err, &stderr)
		}
		return strings.TrimSpace(stdout.String())
	}
}

func (r *plantedRun) run(user, line string) string {
	r.t.Helper()
	return r.start(user, line)()
}

func (r *plantedRun) dataDir(node int) string {
	return filepath.Join(r.work, fmt.Sprint("node-", node))
}

func (r *plantedRun) startNodes() []*devNode {
	endpoints, err := freeEndpoints()
	r.must(err)
	endpoints = endpoints[:3]
	admin := r.run("admin", "role whoami")
	r.run("admin", "cluster token --founding token")
	var nodes []*devNode
	for i, endpoint := range endpoints {
		nodes = append(nodes, launch(r.t, nil, "node", "--listen", endpoint, "--data-dir", r.dataDir(i),
			"--expect", "3", "--join", strings.Join(endpoints, ","), "--admins", admin,
			"--token-file", filepath.Join(r.work, "token")))
	}
	for _, node := range nodes {
		r.must(node.await())
		r.urls = append(r.urls, node.URL)
	}
	r.run("admin", "role grant "+admin+" client")
	return nodes
}

func (r *plantedRun) open(sites []string) *study.Study {
	var addresses, names []string
	for _, site := range sites {
		address := r.run(site, "role whoami")
		r.run("admin", "role grant "+address+" client")
		addresses, names = append(addresses, address), append(names, address+","+site)
	}
	r.write("names.csv", strings.Join(names, "\n"))
	ends := time.Now().AddDate(0, 0, 7).Format(time.DateOnly)
	file := fmt.Sprintf(plantedStudy, ends, strings.Join(addresses, `", "`))
	r.write("planted.json", file)
	r.run("admin", "study open planted.json")
	s, err := study.Parse([]byte(file))
	r.must(err)
	return s
}

// writeTable writes the table of the site with an index, and returns its sums.
func (r *plantedRun) writeTable(s *study.Study, site string, index int) fr.Vector {
	var b strings.Builder
	b.WriteString("name,dose,ill\n")
	random := learn.NewRandom(uint64(index))
	for row := range 40 {
		name, dose := "other", 1000*random.Float64()
		if index == 0 && row == 0 {
			name, dose = plantedName, plantedDose
		}
		fmt.Fprintf(&b, "%s,%v,%s\n", name, dose, []string{"no", "yes"}[row%2])
	}
	r.write(site+".csv", b.String())
	table, err := s.ReadTable(strings.NewReader(b.String()), study.ReadOptions{})
	r.must(err)
	sums, err := table.Sums()
	r.must(err)
	return sums
}

func patientNeedles() []needle {
	scaled := (plantedDose - 500) / 500
	fixed, _ := big.NewFloat(math.Ldexp(scaled, 128)).Int(nil)
	float := func(v float64) []byte { return binary.BigEndian.AppendUint64(nil, math.Float64bits(v)) }
	// The last bits of a scaled number depend on the order of its operations.
	const stable = 6
	return slices.Concat(
		byteForms("the name", []byte(plantedName)),
		byteForms("the dose as text", fmt.Append(nil, plantedDose)),
		byteForms("the dose as a float", float(plantedDose)),
		byteForms("the scaled dose as a float", float(scaled)[:stable]),
		byteForms("the dose in fixed point", fixed.Bytes()[:stable]),
	)
}

// sumNeedles returns the forms of all sums but the counts, which are too short to search for.
func sumNeedles(t *testing.T, name string, sums fr.Vector) []needle {
	t.Helper()
	const shortest = 6
	var out []needle
	for i, sum := range sums {
		magnitude := sum
		if sum.LexicographicallyLargest() {
			magnitude.Neg(&sum)
		}
		whole, canonical := magnitude.BigInt(new(big.Int)), sum.Bytes()
		digits := bytes.TrimRight(whole.Bytes(), "\x00")
		if len(digits) < shortest {
			continue
		}
		label := fmt.Sprintf("%s %d", name, i)
		out = slices.Concat(out,
			byteForms(label, canonical[:]),
			byteForms(label+" without its sign", digits),
			byteForms(label+" in Montgomery form", binary.BigEndian.AppendUint64(nil, sum[0])),
			byteForms(label+" as text", []byte(whole.String())))
	}
	if len(out) == 0 {
		t.Fatalf("%s has no number to search for", name)
	}
	return out
}

// byteForms returns bytes in both orders, as hex, and as base64 at each alignment.
func byteForms(name string, b []byte) []needle {
	reversed := slices.Clone(b)
	slices.Reverse(reversed)
	out := []needle{
		{name, b}, {name + ", reversed", reversed}, {name + ", hex", hex.AppendEncode(nil, b)},
	}
	for skip := range 3 {
		if part := b[skip : skip+(len(b)-skip)/3*3]; len(part) > 3 {
			out = append(out, needle{name + ", base64", base64.StdEncoding.AppendEncode(nil, part)})
		}
	}
	return out
}
