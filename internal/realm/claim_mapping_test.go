package realm_test

import (
	"slices"
	"strings"
	"testing"

	"sojourn/internal/realm"
)

func TestParseClaimMappings(t *testing.T) {
	for entry, want := range map[string]string{
		"department = ou":          "department=ou",
		"aliases=mail[]":           "aliases=mail[]",
		"roles=groups[]":           "roles=groups",
		"groups=ou":                "groups=ou[]",
		"https://a.example/?x=1=c": "https://a.example/?x=1=c",
		"department":               "is not a claim and an attribute",
		"a b=ou":                   "is not a claim and an attribute",
		"a=[]":                     "is not a claim and an attribute",
		"SUB=mail":                 "only Sojourn can set",
		"act=ou":                   "only Sojourn can set",
		"email_verified=ou":        "only Sojourn can set",
		"a=OATHDeviceProfiles[]":   "holds credentials",
	} {
		mappings, err := realm.ParseClaimMappings([]string{entry})
		if err != nil && !strings.Contains(err.Error(), want) || err == nil && mappings[0].String() != want {
			t.Errorf("%q: got %v, %v, want %q", entry, mappings, err, want)
		}
	}
	if _, err := realm.ParseClaimMappings([]string{"a=b", "a=c"}); err == nil {
		t.Error("a claim has two sources")
	}
}

func FuzzParseClaimMappings(f *testing.F) {
	f.Add("a=b[]")
	f.Fuzz(func(t *testing.T, entry string) {
		first, err := realm.ParseClaimMappings([]string{entry})
		if err != nil {
			return
		}
		if second, err := realm.ParseClaimMappings(realm.FormatClaimMappings(first)); err != nil || !slices.Equal(first, second) {
			t.Errorf("%q is stored as %v, and then read as %v: %v", entry, first, second, err)
		}
	})
}
