package safetensors

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestEveryByteCounts adds a gap, trailing bytes, a repeated tensor or an unknown key.
func TestEveryByteCounts(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	path := filepath.Join(t.TempDir(), ModelFile)
	for range 100 {
		tensors := 1 + random.IntN(5)
		change, at, extra := random.IntN(5), random.IntN(tensors), 1+random.IntN(9)

		members, size, want := []string{`"__metadata__":{"format":"pt"}`}, 0, ""
		for i := range tensors {
			if change == 0 && i == at {
				want = fmt.Sprintf("%d bytes of data belong to no tensor, first at offset %d", extra, size)
				size += extra
			}
			member := fmt.Sprintf(`"t%d":{"dtype":"F32","shape":[1],"data_offsets":[%d,%d]}`, i, size, size+4)
			switch {
			case change == 1 && i == at:
				members, want = append(members, member), fmt.Sprintf(`"t%d" twice`, i)
			case change == 2 && i == at:
				member, want = strings.Replace(member, "{", `{"scale":2,`, 1), `"scale"`
			}
			members = append(members, member)
			size += 4
		}
		if change == 3 {
			want = fmt.Sprintf("%d bytes of data belong to no tensor, first at offset %d", extra, size)
			size += extra
		}

		content := file("{"+strings.Join(members, ",")+"}  ", strings.Repeat("\x00", size))
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		set, err := Open(path)
		if err != nil {
			t.Fatal(err)
		}
		got := strings.Join(set.Warnings(), "\n")
		if err := set.Close(); err != nil || !strings.Contains(got, want) || want == "" && got != "" {
			t.Fatalf("%q: got %q, %v; want %q", content, got, err, want)
		}
	}
}
