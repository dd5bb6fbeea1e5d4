package realm

import (
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func TestUniversalID(t *testing.T) {
	for name, tc := range map[string]struct {
		realm    Name
		username string
		want     string
	}{
		"plain":          {Root, "Demo", "id=demo,ou=user,ou=am-config"},
		"plus":           {Root, "probe+tag@example.com", `id=probe\+tag@example.com,ou=user,ou=am-config`},
		"number sign":    {Root, "#probe#1", `id=\#probe#1,ou=user,ou=am-config`},
		"comma":          {Root, "Smith, Jo", `id=smith\, jo,ou=user,ou=am-config`},
		"other signs":    {Root, `a"b;c<d>e=f\g`, `id=a\"b\;c\<d\>e\=f\\g,ou=user,ou=am-config`},
		"spaces":         {Root, " a b ", `id=\ a b\ ,ou=user,ou=am-config`},
		"letters":        {Root, "Ärzte 日本", "id=ärzte 日本,ou=user,ou=am-config"},
		"a dotted I":     {Root, "i\u0307pek", "id=i\u0307pek,ou=user,ou=am-config"},
		"a realm within": {"/alpha/eu", "demo", "id=demo,ou=user,o=eu,ou=services,o=alpha,ou=services,ou=am-config"},
	} {
		t.Run(name, func(t *testing.T) {
			id := tc.realm.UniversalID(tc.username, "ou=am-config")
			if id != tc.want {
				t.Fatalf("UniversalID = %s, want %s", id, tc.want)
			}
			username, in, ok := ParseUniversalID(id)
			if !ok || username != strings.ToLower(tc.username) || in != tc.realm.DN("ou=am-config") {
				t.Errorf("read as %q in %q, %t", username, in, ok)
			}
			if r, ok := ParseDN(in); !ok || r != tc.realm {
				t.Errorf("realm read as %q, %t", r, ok)
			}
		})
	}
}

// Usernames that are distinct in the store must have distinct universal IDs, because the ID identifies the owner
// of a session.
func TestDistinctUsersHaveDistinctUniversalIDs(t *testing.T) {
	if a, b := Root.UniversalID("İPEK", "ou=am-config"), Root.UniversalID("ipek", "ou=am-config"); IsSameUser(a, b) {
		t.Errorf("%s and %s are treated as the same user", a, b)
	}
}

// TestSameUser includes IDs without DN escaping, as the earliest cluster protocol versions send them.
func TestSameUser(t *testing.T) {
	for name, tc := range map[string]struct {
		a, b string
		want bool
	}{
		"the same":        {"id=demo,ou=user,dc=am", "ID=Demo,ou=user,dc=am", true},
		"escaped and not": {`id=a\+b,ou=user,dc=am`, "id=A+b,ou=user,dc=am", true},
		"number sign":     {`id=\#a,ou=user,dc=am`, "id=#a,ou=user,dc=am", true},
		"another user":    {`id=a\+b,ou=user,dc=am`, "id=a,ou=user,dc=am", false},
		"another realm":   {`id=a\+b,ou=user,dc=am`, "id=a+b,ou=user,o=x,dc=am", false},
		"no id":           {"", "id=demo,ou=user,dc=am", false},
	} {
		t.Run(name, func(t *testing.T) {
			if IsSameUser(tc.a, tc.b) != tc.want || IsSameUser(tc.b, tc.a) != tc.want {
				t.Errorf("IsSameUser(%s, %s) is not %t", tc.a, tc.b, tc.want)
			}
		})
	}
}

func TestParseUniversalIDRefuses(t *testing.T) {
	for _, id := range []string{
		"", "demo", "id=demo", "id=,ou=user,dc=am", "uid=demo,ou=user,dc=am", "id=demo,ou=agent,dc=am",
		`id=a\,ou=user,dc=am`, `id=a\x,ou=user,dc=am`, `id=\ff,ou=user,dc=am`, "id=\xff,ou=user,dc=am",
	} {
		if username, in, ok := ParseUniversalID(id); ok {
			t.Errorf("%s is read as %q in %q", id, username, in)
		}
	}
}

func TestUniversalIDRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		username := strings.ToLower(rapid.String().Filter(func(s string) bool { return s != "" }).Draw(t, "username"))
		other := strings.ToLower(rapid.StringN(1, 8, -1).Draw(t, "other"))
		id := Root.UniversalID(username, "dc=am")
		if got, in, ok := ParseUniversalID(id); !ok || got != username || in != "dc=am" {
			t.Fatalf("%q is written %q and read as %q in %q, %t", username, id, got, in, ok)
		}
		if IsSameUser(id, Root.UniversalID(other, "dc=am")) != strings.EqualFold(username, other) {
			t.Fatalf("IsSameUser disagrees with strings.EqualFold for %q and %q", username, other)
		}
	})
}

func FuzzParseUniversalID(f *testing.F) {
	for _, id := range []string{"id=demo,ou=user,dc=am", `id=a\2cb\+,ou=user,o=x,ou=services,dc=am`, "id=a,ou=user", `id=\`, `o=\,a,o=b`} {
		f.Add(id)
	}
	f.Fuzz(func(t *testing.T, id string) {
		username, in, ok := ParseUniversalID(id)
		if !ok {
			return
		}
		again, _, ok := ParseUniversalID("id=" + escapeDN(username) + userOUSeparator + in)
		if !ok || again != username {
			t.Fatalf("%q is read as %q, and that as %q, %t", id, username, again, ok)
		}
		if r, ok := ParseDN(in); ok {
			if same, ok := ParseDN(r.DN("dc=am")); !ok || same != r {
				t.Fatalf("realm %q of %q is read as %q, %t", r, in, same, ok)
			}
		}
	})
}
