package vocabulary

import (
	"encoding/json"
	"slices"
)

// aroundMax bounds the tokens that post-processors add to a sequence.
const aroundMax = 64

// readProcessor records the tokens that a post-processor puts around a single sequence.
func (d *description) readProcessor(kind string, data []byte) error {
	switch kind {
	case "ByteLevel": // It changes only offsets.
		return nil
	case "TemplateProcessing":
		return d.readTemplate(data)
	case "BertProcessing", "RobertaProcessing":
		var settings struct {
			typed
			First namedToken `json:"cls"`
			Last  namedToken `json:"sep"`
			// These two change only offsets.
			Offsets bool `json:"trim_offsets"`
			Prefix  bool `json:"add_prefix_space"`
		}
		if err := decode(data, &settings); err != nil {
			return err
		}
		return d.surround([]int{int(settings.First)}, []int{int(settings.Last)})
	}
	return unsupported("the type %.40q", kind)
}

// A namedToken is a token that is written as a pair of its content and its ID.
type namedToken int

func (t *namedToken) UnmarshalJSON(data []byte) error {
	return json.Unmarshal(data, &[2]any{new(string), (*int)(t)})
}

func (d *description) readTemplate(data []byte) error {
	type item struct {
		ID   string `json:"id"`
		Type int    `json:"type_id"`
	}
	var settings struct {
		typed
		Single []struct {
			Special  item `json:"SpecialToken"`
			Sequence item `json:"Sequence"`
		} `json:"single"`
		Pair    json.RawMessage `json:"pair"`
		Special map[string]struct {
			ID     string   `json:"id"`
			IDs    []int    `json:"ids"`
			Tokens []string `json:"tokens"`
		} `json:"special_tokens"`
	}
	if err := decode(data, &settings); err != nil {
		return err
	}
	var sides [2][]int
	side := 0
	for _, piece := range settings.Single {
		special, known := settings.Special[piece.Special.ID]
		switch {
		case piece.Special.Type != 0 || piece.Sequence.Type != 0:
			return unsupported("a type_id other than 0 in a single sequence")
		case piece.Sequence.ID == "A" && side == 0:
			side++
		case piece.Sequence.ID != "":
			return unsupported("a second sequence in the template single")
		case !known:
			return damaged("the template names the unknown token %.40q", piece.Special.ID)
		case len(sides[side]) <= aroundMax:
			sides[side] = append(sides[side], special.IDs...)
		}
	}
	if side == 0 {
		return damaged("the template single has no sequence")
	}
	return d.surround(sides[0], sides[1])
}

// surround puts tokens around those of earlier post-processors.
func (d *description) surround(before, after []int) error {
	d.before, d.after = slices.Concat(before, d.before), slices.Concat(d.after, after)
	if len(d.before)+len(d.after) > aroundMax {
		return unsupported("adding more than %d tokens to a sequence", aroundMax)
	}
	return nil
}
