package cluster

import "testing"

// TestCellsAreTexts: a spreadsheet must not compute what somebody else wrote.
func TestCellsAreTexts(t *testing.T) {
	for text, want := range map[string]string{
		"": "", "grant_role": "grant_role", "=1+1": "'=1+1", "@SUM(A1)": "'@SUM(A1)", "-3": "'-3",
		"+3": "'+3", "\t=1": "\ufffd=1",
	} {
		if got := cell(text); got != want {
			t.Errorf("%q becomes %q, want %q", text, got, want)
		}
	}
}
