package wire

import (
	"testing"
)

func FuzzTrialState(f *testing.F) {
	f.Add("/staff/eu", "my.provider", "1.a.b")
	f.Fuzz(func(t *testing.T, realm, provider, rest string) {
		ParseTrialState(rest) // must not panic
		if gotRealm, gotProvider, ok := ParseTrialState(TrialStatePrefix(realm, provider) + rest); !ok || gotRealm != realm || gotProvider != provider {
			t.Errorf("got %q, %q, %v", gotRealm, gotProvider, ok)
		}
	})
}
