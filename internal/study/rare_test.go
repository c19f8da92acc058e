package study

import (
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// rareValues returns the values that the JSON of some results calls rare.
func rareValues(t *testing.T, r *Results) (names []string) {
	t.Helper()
	data, err := json.Marshal(r.Privacy)
	if err != nil {
		t.Fatal(err)
	}

	var privacy struct {
		Rare []struct {
			Column string `json:"column"`
			Value  string `json:"value"`
		} `json:"rare_values"`
	}
	if err := json.Unmarshal(data, &privacy); err != nil {
		t.Fatal(err)
	}

	for _, v := range privacy.Rare {
		names = append(names, v.Column+"="+v.Value)
	}
	return names
}

// release solves a table's counts with seeded noise, as large as that of three sites.
func release(t *testing.T, table *Table, random *rand.Rand) *Results {
	t.Helper()
	sd := math.Sqrt(3 * float64(table.study.Mechanism().Variance))
	counts := slices.Clone(table.tallies)
	for i := range counts {
		counts[i] += int64(math.Round(sd * random.NormFloat64()))
	}

	results, err := table.study.Solve(appendCounts(nil, counts...), 3)
	if err != nil {
		t.Fatal(err)
	}
	return results
}

func TestRareValuesAreThoseWhoseRelationsVary(t *testing.T) {
	t.Parallel()
	random := rand.New(rand.NewPCG(1, 2))
	sizes := []int{5, 20, 40, 400, 1500, 6000}

	for _, cuts := range []string{"6", "2, 4, 6, 8, 10", "1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11"} {
		s := mustParse(t, privateFile(
			`{"name": "ward", "values": [0, 1, 2, 3, 4, 5]}, {"name": "stay", "cuts": [`+cuts+`]}`,
			`{"pairs": ["ward", "stay"]}`))
		var rows []string
		for ward, size := range sizes {
			for range size {
				rows = append(rows, fmt.Sprint(ward, ",", random.IntN(12)))
			}
		}
		table := mustRead(t, s, "ward,stay", rows...)

		// Each release estimates the share of short stays in each ward, which is about a half.
		const releases = 200
		misses, named := make([]int, len(sizes)), make([]int, len(sizes))
		width := len(s.Columns[1].Values) + 1
		for range releases {
			results := release(t, table, random)
			rare := rareValues(t, results)

			for ward := range sizes {
				var short, all float64
				for level, cell := range results.Analyses[0].Cells[ward*width:][:width] {
					short += float64(cell.Count) * float64(btoi(level < width/2))
					all += float64(cell.Count)
				}
				misses[ward] += btoi(all <= 0 || math.Abs(short/all-0.5) > 0.15)
				named[ward] += btoi(slices.Contains(rare, fmt.Sprint("ward=", ward)))
			}
		}

		for ward, size := range sizes {
			varies := misses[ward] > releases/20
			if varies && named[ward] < releases*9/10 || !varies && named[ward] > 0 {
				t.Errorf("%d cells, %d rows: of %d releases, %d are far off and %d name the value",
					width, size, releases, misses[ward], named[ward])
			}
		}
	}
}

func TestRehearsalNamesRareValuesForAllSites(t *testing.T) {
	t.Parallel()
	s := mustParse(t, privateFile(`{"name": "health", "values": ["good", "fair", "poor", "dead"]},
{"name": "visits", "cuts": [4]}`, `{"pairs": ["health", "visits"]}`))

	// The rows in fair health are enough only if the other two sites have as many.
	table := mustRead(t, s, "health,visits", strings.Repeat("good,1\ngood,5\n", 1000)+
		strings.Repeat("fair,5\n", 40)+strings.Repeat("poor,5\n,1\n", 20))
	want := []string{"health=poor", "health=dead", "health=missing"}

	for _, tables := range [][]*Table{{table}, {table, table, table}} {
		joint, _ := rehearse(t, tables...)
		if got := rareValues(t, joint); !slices.Equal(got, want) || joint.Privacy.TooNoisy {
			t.Errorf("%d tables: got %q and %+v, want %q", len(tables), got, joint.Privacy, want)
		}
	}
}
