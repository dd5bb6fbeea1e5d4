package nodes

import (
	"testing"

	"sojourn/internal/filter"
	"sojourn/internal/users/identity"
)

func TestFilter(t *testing.T) {
	who := identity.Identity{Name: "Demo", Hash: "$x", Attributes: map[string][]string{
		"mail": {"demo@example.com"}, "devices": {"oath", "push:disabled"}, "age": {"9"}, "motto": {`It's "so" \`},
		"preferences/marketing": {"false"}, "a/b": {"c"}, "oldPassword": {"secret"},
	}}
	for text, want := range map[string]bool{
		`true`: true, `false`: false, `!true`: false, `! ! true`: true, ` ( true ) `: true,
		`userName eq "demo"`: true, `/userName eq 'DEMO'`: true, `_id eq "other"`: false,
		`mail co "@EXAMPLE"`: true, `mail sw "demo@"`: true, `mail sw "example"`: false, `mail co""`: true,
		`devices eq "oath"`: true, `devices co "push" and !(devices co "push:disabled")`: false,
		`/preferences pr`: true, `preferences/marketing eq false`: true, `/preferences/marketing eq true`: false,
		`!(/preferences pr) or /preferences/marketing eq false`: true, `pref pr`: false, `nothing pr`: false, `nothing eq "x"`: false,
		`age lt 10`: true, `age le 9.0`: true, `age gt 8`: true, `age ge 9.5`: false, `age eq 9E0`: true, `age co 9`: true, `age lt "10"`: false, `mail gt 1`: false,
		`mail ge "demo@example.com"`: true, `mail le "a"`: false,
		`accountStatus eq "active"`: true, `password pr`: true, `password co ""`: false, `oldPassword sw "s"`: false,
		`true or false and false`: true, `(true or false) and false`: false, `false and false or true`: true,
		`motto eq "It's \"so\" \\"`: true, `motto eq 'It\'s "so" \\'`: true, `motto sw "\u0049t"`: true, `/a~1b eq "c"`: true,
	} {
		f, err := filter.Parse(text)
		if err != nil || f.Matches(filteredUser{who}) != want {
			t.Errorf("%s: the filter does not match as expected (parse error: %v), want %v", text, err, want)
		}
	}
}
