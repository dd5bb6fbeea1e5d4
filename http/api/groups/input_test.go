package groups

import (
	"encoding/json"
	"slices"
	"testing"
)

func TestDecodeMembers(t *testing.T) {
	got, err := decodeMembers(json.RawMessage(`["bob", "uid=ann,ou=people", "uid=a\\+b,ou=people", "uid=a\\2Bb,ou=people", "uid=j\\C3\\B6rg"]`))
	if want := []string{"bob", "ann", "a+b", "a+b", "jörg"}; err != nil || !slices.Equal(got, want) {
		t.Errorf("decodeMembers returned %q and %v, want %q", got, err, want)
	}
}
