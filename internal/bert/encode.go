package bert

import (
	"errors"
	"math"
	"strconv"

	"github.com/cerberus-host/cerberus/internal/language/tokens"
	brain "github.com/cerberus-host/cerberus/sdk-wasm/go"
)

// Encode fills the inputs, and refuses a text with too many tokens. It refuses last, because a
// client calibrates the time and gas of all texts on long ones.
func (c *Classifier) Encode(req *brain.Request, enc *brain.Encoder) error {
	tokeniser, err := tokens.Open(c.Tokeniser)
	if err != nil {
		return err
	}
	text, _ := req.Text(Field)
	ids := append(tokeniser.Encode([]int32{int32(c.First)}, text), int32(c.Last))
	count := min(len(ids), c.TokensMax)
	enc.Put(InputText, 0, c.embed(ids[:count]))
	c.putMasks(enc, count)
	if len(ids) > count {
		return errors.New("the text has " + strconv.Itoa(len(ids)) + " tokens, but the Brain takes " +
			"at most " + strconv.Itoa(count) + "; shorten it")
	}
	return nil
}

func (c *Classifier) embed(ids []int32) []float64 {
	out, x := make([]float64, c.Width*c.Lanes), make([]float64, c.Width)
	for lane := range c.Lanes {
		t := lane
		if t >= len(ids) {
			t = 0
		}
		copy(x, c.Positions[t*c.Width:])
		if t > 0 {
			row := c.Words[int(ids[t])*(wordBytes+c.Width):]
			scale := math.Float64frombits(readWord(row))
			for f := range x {
				x[f] += scale * float64(int8(row[wordBytes+f]))
			}
		}
		gain := 1 / math.Sqrt(Centre(x)+c.Epsilon)
		for f, v := range x {
			out[f*c.Lanes+lane] = v * gain
		}
	}
	return out
}

func (c *Classifier) putMasks(enc *brain.Encoder, count int) {
	// Two periods, so that every rotation is a slice.
	live := make([]float64, 2*c.Lanes)
	for t := range count {
		live[t], live[c.Lanes+t] = 1, 1
	}
	mask, skewed := make([]float64, c.AttentionSlots()), make([]float64, c.AttentionSlots())
	for f := range c.Rows * c.Heads {
		copy(mask[f*c.Lanes:], live[:c.Lanes])
		if d := f / c.Heads; d < c.Lanes { // further rows repeat the scores
			copy(skewed[f*c.Lanes:], live[c.Lanes-d:][:c.Lanes])
		}
	}
	enc.Put(InputMask, 0, mask)
	for at := 0; c.Layers > 1 && at < c.Slots; at += len(skewed) {
		enc.Put(InputSkewedMask, at, skewed)
	}
}

// Centre subtracts the mean from x, and returns the variance.
func Centre(x []float64) float64 {
	sum, squares := 0.0, 0.0
	for _, v := range x {
		sum += v
	}
	mean := sum / float64(len(x))
	for i := range x {
		x[i] -= mean
		squares += float64(x[i] * x[i])
	}
	return squares / float64(len(x))
}

// AppendEmbedding appends a token's embedding to table: a scale, and a byte for each feature.
func AppendEmbedding(table []byte, embedding []float64) []byte {
	scale := 0x1p-100
	for _, v := range embedding {
		scale = max(scale, math.Abs(v)/math.MaxInt8)
	}
	table = appendWord(table, math.Float64bits(scale))
	for _, v := range embedding {
		table = append(table, byte(int8(math.Round(v/scale))))
	}
	return table
}
