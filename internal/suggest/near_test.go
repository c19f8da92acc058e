package suggest

import "testing"

func TestNear(t *testing.T) {
	names := []string{"digits", "go", "medical", "sentiment", "sentiment-large"}
	for wrong, want := range map[string]string{
		"medicl": "medical", "Medical": "medical", "sentimnet": "sentiment", "sent": "sentiment",
		"digit": "digits", "weather": "", "xy": "", "": "",
	} {
		if got, ok := Near(wrong, names); got != want || ok != (want != "") {
			t.Errorf("%q: got %q, %t, want %q", wrong, got, ok, want)
		}
	}
}
