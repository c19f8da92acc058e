package abi

import "slices"

const (
	// answerTextBytesMax bounds an answer's text, answerNumbersMax the names of its numbers.
	answerTextBytesMax = 64 << 10
	answerNumbersMax   = 64
)

// checkAnswer asks that an answer has what its task is named for. It may have more.
func (m *Manifest) checkAnswer() error {
	a := m.Answer
	switch {
	case m.Task == TaskChat || m.Task == TaskEmbed:
		if !m.IsLanguage() {
			return manifestError("task", "%q needs an input with the packing tokens", m.Task)
		}
	case m.Task != TaskClassify && m.Task != TaskRegress && m.Task != TaskText:
		return manifestError("task", "%.80q is not one of classify, regress, text, chat, embed", m.Task)
	case m.Task == TaskRegress && len(a.Numbers) == 0:
		return manifestError("answer.numbers", "is missing: it lists the names of the numbers that "+
			"decode returns, such as [\"price\"]")
	case m.Task == TaskText && a.MaxBytes == 0:
		return manifestError("answer.max_bytes", "is missing: it limits the length of the text that "+
			"decode returns")
	case m.Task == TaskClassify && len(a.Labels) == 0:
		return manifestError("answer.labels", "is missing: a Brain without labels needs the task "+
			"regress and answer.numbers, or the task text and answer.max_bytes")
	case a.MaxBytes < 0 || a.MaxBytes > answerTextBytesMax:
		return manifestError("answer.max_bytes", "is %d, outside 1 to %d", a.MaxBytes, answerTextBytesMax)
	case a.MaxBytes > 0 && a.Labels != nil:
		return manifestError("answer.max_bytes", "cannot be combined with answer.labels")
	}
	if a.Numbers != nil {
		if err := checkLabels("answer.numbers", a.Numbers, answerNumbersMax); err != nil {
			return err
		}
		if i := slices.IndexFunc(a.Numbers, answerMember); i >= 0 {
			return manifestError("answer.numbers", "%q is a reserved name in an answer",
				a.Numbers[i])
		}
	}
	if err := m.checkAnswerLengths(); err != nil {
		return err
	}
	if err := m.checkAnswerErrors(); err != nil {
		return err
	}
	return m.checkAnswerLabels()
}

// checkAnswerErrors refuses a stated error for answers that have no measure of distance.
func (m *Manifest) checkAnswerErrors() error {
	switch kind := m.Answer.Errors; {
	case kind == "":
		return nil
	case kind != ErrorsBounded && kind != ErrorsSampled:
		return manifestError("answer.errors", "%.80q is not one of %s, %s", kind, ErrorsBounded,
			ErrorsSampled)
	case m.IsLanguage():
		return manifestError("answer.errors", "is not allowed for a language Brain")
	case m.Task == TaskText || m.Answer.MaxBytes > 0:
		return manifestError("answer.errors", "is not allowed for a Brain that answers a text")
	}
	return nil
}

// answerMember reports whether an answer document has a member of that name that is no number.
func answerMember(name string) bool { return name == "label" || name == "text" }

func (m *Manifest) checkAnswerLabels() error {
	if m.Answer.Labels != nil {
		if err := checkLabels("answer.labels", m.Answer.Labels, LabelsMax); err != nil {
			return err
		}
	}
	if m.Answer.LabelsBy == "" {
		if m.Answer.LabelSets != nil {
			return manifestError("answer.label_sets", "needs answer.labels_by")
		}
		return nil
	}
	err := m.checkSelected("answer.label_sets", m.Answer.LabelsBy, m.Answer.LabelSets, LabelsMax)
	if err != nil {
		return err
	}
	f, _ := m.Field(m.Answer.LabelsBy)
	for _, v := range f.Values {
		for _, label := range m.Answer.LabelSets[v] {
			if !slices.Contains(m.Answer.Labels, label) {
				return manifestError("answer.label_sets", "%q is not in answer.labels", label)
			}
		}
	}
	return nil
}

// checkName refuses what cannot name a field or its value. What is public lies in task records, and
// in texts that join names.
func (f Field) checkName(at, name string) error {
	switch {
	case f.Public && !ValidName(name):
		return manifestError(at, "%.80q %s, because the field is public", name, nameRule)
	case !ValidLabel(name):
		return manifestError(at, "%.80q %s", name, labelRule)
	}
	return nil
}

func checkLabels(at string, names []string, most int) error {
	if len(names) == 0 || len(names) > most {
		return manifestError(at, "has %d entries, outside 1 to %d", len(names), most)
	}
	seen := make(map[string]bool, len(names))
	for _, n := range names {
		if !ValidLabel(n) {
			return manifestError(at, "%.80q %s", n, labelRule)
		}
		if seen[n] {
			return manifestError(at, "%q is given twice", n)
		}
		seen[n] = true
	}
	return nil
}
