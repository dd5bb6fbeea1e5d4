package identity

import (
	"errors"
	"strings"
	"testing"

	"sojourn/internal/realm"
)

func TestNewPasswords(t *testing.T) {
	rules := realm.DefaultPasswordPolicy()
	for name, tt := range map[string]struct {
		password Secret
		user     string
		rules    realm.PasswordPolicy
		want     string // a substring of the error, or empty for no error
	}{
		"a sentence":                      {"Correct horse, 7 of them", "ann", rules, ""},
		"eight letters of two bytes":      {"äöüäöüäö", "ann", rules, ""},
		"one letter":                      {"a", "ann", rules, "at least 8 characters"},
		"seven letters of two bytes":      {"äöüäöüä", "ann", rules, "at least 8 characters"},
		"common":                          {"Password1", "ann", rules, "common password"},
		"common and short, where allowed": {"dragon", "ann", realm.PasswordPolicy{MinLength: 4, RejectCommon: true}, "common password"},
		"common, where allowed":           {"password", "ann", realm.PasswordPolicy{MinLength: 8}, ""},
		"the own name":                    {"Barbara.Jensen", "barbara.jensen", rules, "common password"},
		"the own name and a year":         {"barbara-2026!", "Barbara", rules, "common password"},
		"the own name in an address":      {"!bjensen77", "bjensen@example.com", rules, "common password"},
		"more than the own name":          {"barbara likes tea", "barbara", rules, ""},
		"the product":                     {"Sojourn2026", "ann", rules, "common password"},
		"digits, and a name of digits":    {"8052630917", "4711", rules, ""},
		"two lines of the list":           {"password\npassword1", "ann", rules, ""},
		"none":                            {"", "ann", rules, "it is empty"},
		"none, without rules":             {"", "ann", realm.PasswordPolicy{}, "it is empty"},
	} {
		t.Run(name, func(t *testing.T) {
			err := CheckNewPassword(tt.password, tt.user, tt.rules)
			if tt.want == "" {
				if err != nil {
					t.Error(err)
				}
				return
			}
			if !errors.Is(err, ErrPassword) || !strings.Contains(err.Error(), tt.want) {
				t.Errorf("got %v, want %q", err, tt.want)
			}
			if tt.password != "" && tt.password != "a" && strings.Contains(strings.ToLower(err.Error()), strings.ToLower(string(tt.password))) {
				t.Errorf("the error contains the password: %v", err)
			}
		})
	}
}

// The lookup requires the list to have one lowercase password per line, and a newline at both ends.
func TestCommonPasswords(t *testing.T) {
	lines := strings.Split(strings.Trim(commonPasswords, "\n"), "\n")
	if len(lines) < 3500 || commonPasswords[0] != '\n' || commonPasswords[len(commonPasswords)-1] != '\n' {
		t.Errorf("the list has %d lines, want at least 3500 and a newline at both ends", len(lines))
	}
	for _, line := range lines {
		if line == "" || line != strings.ToLower(strings.TrimSpace(line)) {
			t.Errorf("the line %q is empty, or is not lowercase and trimmed", line)
		}
	}
}
