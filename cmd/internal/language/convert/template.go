package convert

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/language/spec"
	"github.com/cerberus-host/cerberus/internal/language/vocabulary"
)

// endTokensMax is the number of end tokens that a manifest can list.
const endTokensMax = 16

// readTemplate fills in the parts that surround a message, and completes the end tokens. It returns
// the vocabulary for the guest.
func (m *model) readTemplate(
	ctx context.Context, fsys fs.FS, v *vocabulary.Vocabulary, renderer []string,
) (*vocabulary.Vocabulary, error) {
	before, after := v.Around()
	if m.task != abi.TaskChat {
		m.Template.FirstUser = &spec.Part{Before: narrow(before), After: narrow(after)}
		return v, nil
	}
	job, err := readRenderJob(fsys)
	if err != nil {
		return nil, err
	}
	if id, ok := v.Special()[job.Variables["eos_token"]]; ok {
		m.end = append(m.end, id)
	}
	if m.templated = job.Template != ""; m.templated {
		s, err := newSplitter(v)
		if err != nil {
			return nil, refusef("tokenizer.json: %w", err)
		}
		v = s.vocabulary
		if m.Template, err = deriveTemplate(ctx, job, s, renderer); err != nil {
			return nil, err
		}
		if closing := m.Template.Close.Before; len(closing) > 0 && s.isSpecial(closing[0]) {
			m.end = append(m.end, int(closing[0]))
		}
	} else {
		m.Template = plainTemplate(narrow(before))
	}
	slices.Sort(m.end)
	if m.end = slices.Compact(m.end); len(m.end) == 0 || len(m.end) > endTokensMax {
		return nil, refusef("%s: eos_token_id must list 1 to %d tokens that end an answer", ConfigFile,
			endTokensMax)
	}
	return v, nil
}

func narrow(ids []int) []int32 {
	var out []int32
	for _, id := range ids {
		out = append(out, int32(id))
	}
	return out
}

// plainTemplate joins all messages to one text, which a base model continues. A system message is a
// paragraph of its own.
func plainTemplate(start []int32) spec.Template {
	const paragraph = "\n\n"
	first, later := &spec.Part{Before: start}, &spec.Part{}
	return spec.Template{
		FirstSystem: &spec.Part{Before: start, Trail: paragraph}, FirstUser: first, FirstAssistant: first,
		System: &spec.Part{Trail: paragraph}, User: later, Assistant: later, Open: later, Close: later,
	}
}

// readRenderJob returns the model's chat template, which may be empty, and its variables.
func readRenderJob(fsys fs.FS) (renderJob, error) {
	c := readSettings(fsys, tokeniserConfigFile)
	older := readSettings(fsys, "special_tokens_map.json")
	job := renderJob{Template: defaultTemplate(c), Variables: make(map[string]string)}
	for _, name := range []string{
		"bos_token", "eos_token", "unk_token", "pad_token", "sep_token", "cls_token", "mask_token",
	} {
		for _, s := range []settings{older, c} {
			if s.has(name) {
				job.Variables[name] = tokenText(s, name)
			}
		}
	}
	if err := errors.Join(c.err(), older.err()); err != nil {
		return job, err
	}
	switch text, err := readText(fsys, "chat_template.jinja"); {
	case err == nil && strings.TrimSpace(string(text)) == "":
		return job, refusef("chat_template.jinja is empty: restore it or delete it")
	case err == nil:
		job.Template = string(text)
	case !errors.Is(err, fs.ErrNotExist):
		return job, err
	}
	if len(job.Template) > templateBytesMax {
		return job, refusef("the chat template is larger than %d KiB", templateBytesMax>>10)
	}
	// Jinja normalises line endings and drops one at the end of a template.
	job.Template = strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(job.Template)
	job.Template = strings.TrimSuffix(job.Template, "\n")
	return job, nil
}

// defaultTemplate returns the member chat_template, which is a template or a list of named ones.
func defaultTemplate(c settings) string {
	const key = "chat_template"
	var named []struct {
		Name     string `json:"name"`
		Template string `json:"template"`
	}
	if !c.has(key) || json.Unmarshal(c.members[key], &named) != nil {
		return get(c, key, "")
	}
	for _, t := range named {
		if t.Name == "default" {
			return t.Template
		}
	}
	c.refusef(key, "none of the templates is named default")
	return ""
}

// tokenText returns a member that is a token's text, or an object with the text as its content.
func tokenText(s settings, key string) string {
	var text string
	if json.Unmarshal(s.members[key], &text) == nil {
		return text
	}
	return get(s.object(key), "content", "")
}
