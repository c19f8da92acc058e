package main

import (
	"encoding/csv"
	"math"
	"os"
	"slices"
	"strconv"
	"testing"
)

// This file computes each formula as its publication writes it. It must share no code with package
// calc, and none with the Brains, which often rearrange a formula for the node.

// An exactAnswer is a formula's result in 64-bit floats.
type exactAnswer struct {
	label   string
	numbers map[string]float64
}

// labelOf returns the label of the band with a value. A limit belongs to the band above it.
func labelOf(value float64, limits []float64, labels ...string) string {
	for i, limit := range limits {
		if value < limit {
			return labels[i]
		}
	}
	return labels[len(limits)]
}

// exactFramingham follows table 2 of D'Agostino and others (2008).
func exactFramingham(r formulaRow) exactAnswer {
	age, pressure := r.log("age"), r.log("pressure")
	cholesterol, hdl := r.log("cholesterol"), r.log("hdl")

	var survival float64
	if r["sex"] == "female" {
		sum := 2.32888*age + 1.20904*cholesterol - 0.70833*hdl +
			r.either("treated", 2.82263, 2.76157)*pressure +
			r.either("smoker", 0.52873, 0) + r.either("diabetes", 0.69154, 0)
		survival = math.Pow(0.95012, math.Exp(sum-26.1931))
	} else {
		sum := 3.06117*age + 1.12370*cholesterol - 0.93263*hdl +
			r.either("treated", 1.99881, 1.93303)*pressure +
			r.either("smoker", 0.65451, 0) + r.either("diabetes", 0.57367, 0)
		survival = math.Pow(0.88936, math.Exp(sum-23.9802))
	}

	risk := 100 * (1 - survival)
	label := labelOf(risk, []float64{10, 20}, "low", "intermediate", "high")
	return exactAnswer{label, map[string]float64{"risk": risk}}
}

func exactAfford(r formulaRow) exactAnswer {
	housing := max(r.number("rent"), 600+150*r.number("children"))
	share := (housing + r.number("loans")) / r.number("income")

	label := labelOf(share, []float64{0.4}, "affordable", "too much")
	return exactAnswer{label, map[string]float64{"share": share}}
}

// A prototype is a row of the matcher's table.
type prototype struct {
	name  string
	point []float64
}

func readPrototypes(t *testing.T, path string) []prototype {
	t.Helper()
	file, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = file.Close() }()

	records, err := csv.NewReader(file).ReadAll()
	if err != nil {
		t.Fatal(err)
	}

	var prototypes []prototype
	for _, record := range records[1:] {
		point := make([]float64, len(record)-1)
		for i, cell := range record[1:] {
			if point[i], err = strconv.ParseFloat(cell, 64); err != nil {
				t.Fatal(err)
			}
		}
		prototypes = append(prototypes, prototype{record[0], point})
	}
	return prototypes
}

func exactNearest(prototypes []prototype, r formulaRow) exactAnswer {
	distances := make([]float64, len(prototypes))
	for i, p := range prototypes {
		for j, x := range r.array("x") {
			distances[i] = math.Hypot(distances[i], x-p.point[j])
		}
	}

	least := slices.Min(distances)
	nearest := prototypes[slices.Index(distances, least)]
	return exactAnswer{nearest.name, map[string]float64{"distance": least}}
}

// exactFIB4 follows Sterling and others (2006).
func exactFIB4(r formulaRow) exactAnswer {
	index := r.number("age") * r.number("ast") / (r.number("platelets") * math.Sqrt(r.number("alt")))

	label := labelOf(index, []float64{1.45, 3.25}, "low", "indeterminate", "high")
	return exactAnswer{label, map[string]float64{"index": index}}
}

// exactCKDEPI follows table 2 of Inker and others (2021).
func exactCKDEPI(r formulaRow) exactAnswer {
	kappa, alpha, factor := 0.9, -0.302, 1.0
	if r["sex"] == "female" {
		kappa, alpha, factor = 0.7, -0.241, 1.012
	}

	ratio := r.number("creatinine") / kappa
	rate := 142 * math.Pow(min(ratio, 1), alpha) * math.Pow(max(ratio, 1), -1.2) *
		math.Pow(0.9938, r.number("age")) * factor

	label := labelOf(rate, []float64{15, 30, 45, 60, 90}, "g5", "g4", "g3b", "g3a", "g2", "g1")
	return exactAnswer{label, map[string]float64{"egfr": rate}}
}

// exactCohorts follows table A of Goff and others (2014).
func exactCohorts(r formulaRow) exactAnswer {
	age, pressure := r.log("age"), r.log("pressure")
	cholesterol, hdl := r.log("cholesterol"), r.log("hdl")

	var sum, mean, baseline float64
	switch r["group"] {
	case "white_female":
		mean, baseline = -29.18, 0.9665
		sum = -29.799*age + 4.884*age*age + (13.540-3.114*age)*cholesterol + (3.149*age-13.578)*hdl +
			r.either("treated", 2.019, 1.957)*pressure +
			r.either("smoker", 7.574-1.665*age, 0) + r.either("diabetes", 0.661, 0)
	case "black_female":
		mean, baseline = 86.61, 0.9533
		sum = 17.114*age + 0.940*cholesterol + (4.475*age-18.920)*hdl +
			r.either("treated", 29.291-6.432*age, 27.820-6.087*age)*pressure +
			r.either("smoker", 0.691, 0) + r.either("diabetes", 0.874, 0)
	case "white_male":
		mean, baseline = 61.18, 0.9144
		sum = 12.344*age + (11.853-2.664*age)*cholesterol + (1.769*age-7.990)*hdl +
			r.either("treated", 1.797, 1.764)*pressure +
			r.either("smoker", 7.837-1.795*age, 0) + r.either("diabetes", 0.658, 0)
	case "black_male":
		mean, baseline = 19.54, 0.8954
		sum = 2.469*age + 0.302*cholesterol - 0.307*hdl +
			r.either("treated", 1.916, 1.809)*pressure +
			r.either("smoker", 0.549, 0) + r.either("diabetes", 0.645, 0)
	}

	risk := 100 * (1 - math.Pow(baseline, math.Exp(sum-mean)))
	label := labelOf(risk, []float64{5, 7.5, 20}, "low", "borderline", "intermediate", "high")
	return exactAnswer{label, map[string]float64{"risk": risk}}
}

// exactOption follows Black and Scholes (1973), with the dividend yield of Merton (1973).
func exactOption(r formulaRow) exactAnswer {
	spot, strike, years := r.number("spot"), r.number("strike"), r.number("years")
	volatility, rate := r.number("volatility"), r.number("rate")
	dividend, _ := r["dividend"].(float64) // It is 0 if the request omits it.

	d1 := (math.Log(spot/strike) + (rate-dividend+volatility*volatility/2)*years) /
		(volatility * math.Sqrt(years))
	d2 := d1 - volatility*math.Sqrt(years)

	normal := func(x float64) float64 { return (1 + math.Erf(x/math.Sqrt2)) / 2 }
	price := spot*math.Exp(-dividend*years)*normal(d1) - strike*math.Exp(-rate*years)*normal(d2)
	return exactAnswer{numbers: map[string]float64{"price": price, "exercise": normal(d2)}}
}

// exactRMSSD follows table 1 of the Task Force on heart rate variability (1996).
func exactRMSSD(r formulaRow) exactAnswer {
	intervals := r.array("intervals")

	sum := 0.0
	for i := 1; i < len(intervals); i++ {
		step := intervals[i] - intervals[i-1]
		sum += step * step
	}

	root := math.Sqrt(sum / float64(len(intervals)-1))
	return exactAnswer{numbers: map[string]float64{"rmssd": root}}
}

func exactRounding(r formulaRow) exactAnswer {
	x := r.array("x")
	return exactAnswer{numbers: map[string]float64{
		"mean": (x[0] + x[1] + x[2] + x[3] + x[4]) / 5,
		"root": math.Sqrt(x[0]),
		"max":  max(x[0], x[1]),
	}}
}
