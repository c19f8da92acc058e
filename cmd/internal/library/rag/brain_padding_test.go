package rag

import (
	"testing"
	"time"
)

func TestPromptIsPadded(t *testing.T) {
	for _, step := range []time.Duration{time.Millisecond, 5 * time.Millisecond} {
		elapsed := -step
		paddedPrompt("why", []Passage{{Text: "because"}}, func() time.Time {
			elapsed += step
			return time.Unix(0, 0).Add(elapsed)
		})
		if elapsed != promptPeriod {
			t.Errorf("quoting took %s, and the prompt %s", step, elapsed)
		}
	}
}
