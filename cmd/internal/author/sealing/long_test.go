package sealing

import (
	"fmt"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/internal/forest"
)

// Wider digits help against too many steps, but not against too many ciphertexts.
func TestLongTakesWiderDigits(t *testing.T) {
	both := []squeeze.Version{squeeze.VersionLong2, squeeze.VersionLong4}
	for _, tt := range []struct {
		err  error
		want []squeeze.Version
	}{
		{nil, both[:1]},
		{fhe.ErrLimit, both},
		{fmt.Errorf("%w: %w", fhe.ErrLimit, forest.ErrLayout), both[:1]},
	} {
		var got []squeeze.Version
		_, _ = Long.compile(func(v squeeze.Version) (*Plan, error) {
			got = append(got, v)
			return new(Plan), tt.err
		})
		if !slices.Equal(got, tt.want) {
			t.Errorf("%v: tried %v, want %v", tt.err, got, tt.want)
		}
	}
}
