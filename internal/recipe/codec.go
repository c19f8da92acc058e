package recipe

import (
	"math"
	"slices"
	"strconv"
	"strings"
)

// wholeMax bounds the whole numbers of a recipe: no vector or tensor has more elements than the ABI
// allows in one, or in a model.
const wholeMax = 1 << 28

// codec reads the words of a line, or writes them: each type of line says once what it has.
type codec struct {
	writing bool
	list    []string
	// quoted has for each written word whether it is a text of people, which is always in quotes.
	quoted []bool
	// keywords has the written words that belong to the format itself.
	keywords []string
	// at is the next word to read, wrong why a word cannot be read.
	at    int
	wrong string
}

func (c *codec) put(w string, quoted bool) {
	c.list, c.quoted = append(c.list, w), append(c.quoted, quoted)
}

// take returns the next word; without one the line is too short.
func (c *codec) take() string {
	if c.at >= len(c.list) {
		c.at++
		return ""
	}
	c.at++
	return c.list[c.at-1]
}

// more reports whether another word follows: when writing, whether it is needed.
func (c *codec) more(needed bool) bool {
	if c.writing {
		return needed
	}
	return c.at < len(c.list)
}

func (c *codec) fail(w, reason string) {
	if c.wrong == "" && c.at <= len(c.list) {
		c.wrong = strconv.Quote(w[:min(len(w), 80)]) + " " + reason
	}
}

// keyword stands for the word that names the type of line, which was read before.
func (c *codec) keyword(w string) {
	if c.writing {
		c.put(w, false)
		c.keywords = append(c.keywords, w)
		return
	}
	c.take()
}

// name is a name of the recipe or the manifest, text a text that people have.
func (c *codec) name(p *string) { c.word(p, false) }
func (c *codec) text(p *string) { c.word(p, true) }

func (c *codec) word(p *string, quoted bool) {
	if c.writing {
		c.put(*p, quoted)
		return
	}
	*p = c.take()
}

// choice is one of several words.
func (c *codec) choice(p *string, words ...string) {
	c.word(p, false)
	if c.writing {
		c.keywords = append(c.keywords, *p)
	} else if !slices.Contains(words, *p) {
		c.fail(*p, "is none of "+strings.Join(words, ", "))
	}
}

func (c *codec) whole(p *int) {
	if c.writing {
		c.put(strconv.Itoa(*p), false)
		return
	}
	w := c.take()
	n, err := strconv.Atoi(w)
	if err != nil || n > wholeMax || n < -wholeMax {
		c.fail(w, "is no whole number, or too large")
		return
	}
	*p = n
}

func (c *codec) real(p *float64) { c.float(p, 64) }

func (c *codec) float(p *float64, bits int) {
	if c.writing {
		c.put(strconv.FormatFloat(*p, 'g', -1, bits), false)
		return
	}
	w := c.take()
	v, err := strconv.ParseFloat(w, bits)
	if err != nil || math.IsNaN(v) || math.IsInf(v, 0) {
		c.fail(w, "is no number")
		return
	}
	*p = v
}

// texts, names, reals and floats are all words that are left, at least one.
func (c *codec) texts(p *[]string) { c.all(p, true) }
func (c *codec) names(p *[]string) { c.all(p, false) }

func (c *codec) all(p *[]string, quoted bool) {
	if c.writing {
		for _, w := range *p {
			c.put(w, quoted)
		}
		return
	}
	if *p = append([]string(nil), c.list[min(c.at, len(c.list)):]...); len(*p) == 0 {
		c.take()
	}
	c.at += len(*p)
}

func (c *codec) reals(p *[]float64) {
	if !c.writing {
		*p = make([]float64, max(1, len(c.list)-c.at))
	}
	for i := range *p {
		c.real(&(*p)[i])
	}
}

func (c *codec) floats(p *[]float32) {
	if !c.writing {
		*p = make([]float32, max(1, len(c.list)-c.at))
	}
	for i := range *p {
		v := float64((*p)[i])
		c.float(&v, 32)
		(*p)[i] = float32(v)
	}
}

// weights is a tensor, and the number that it is read from.
func (c *codec) weights(p *Weights) {
	if c.writing {
		w := p.Tensor
		if p.Offset != 0 {
			w += ":" + strconv.Itoa(p.Offset)
		}
		c.put(w, false)
		return
	}
	w := c.take()
	name, offset, found := strings.Cut(w, ":")
	p.Tensor = name
	if !found {
		return
	}
	n, err := strconv.Atoi(offset)
	if err != nil || n < 0 || n > wholeMax {
		c.fail(w, "is none of TENSOR and TENSOR:OFFSET")
		return
	}
	p.Offset = n
}

// blanks stand between words.
const blanks = " \t"

// split cuts a line into words.
func split(line string, to []string) (words []string, ok bool) {
	for line != "" {
		if line[0] != '"' {
			end := strings.IndexAny(line, blanks)
			if end < 0 {
				end = len(line)
			}
			to, line = append(to, line[:end]), strings.TrimLeft(line[end:], blanks)
			continue
		}
		quoted, err := strconv.QuotedPrefix(line)
		if err != nil {
			return nil, false
		}
		w, err := strconv.Unquote(quoted)
		line = line[len(quoted):]
		if err != nil || line != "" && line[0] != ' ' && line[0] != '\t' {
			return nil, false
		}
		to, line = append(to, w), strings.TrimLeft(line, blanks)
	}
	return to, true
}

// appendWord writes a word so that split reads it again.
func appendWord(b []byte, w string, quoted bool) []byte {
	for i := 0; i < len(w) && !quoted; i++ {
		quoted = w[i] <= ' ' || w[i] >= 0x7f || w[i] == '"' || w[i] == '#'
	}
	if quoted || w == "" {
		return strconv.AppendQuote(b, w)
	}
	return append(b, w...)
}
