package settings

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"sojourn/internal/realm"
)

func TestNormalizeDocumentStructure(t *testing.T) {
	for name, tc := range map[string]struct {
		id             string
		global         bool
		body, want     string
		found, unknown []string
	}{
		"as it is":       {"session", false, `{"_id":"","dynamic":{"maxIdleTime":1}}`, `{"dynamic":{"maxIdleTime":1}}`, []string{"dynamic.maxIdleTime"}, nil},
		"dotted":         {"session", false, `{"dynamic.maxIdleTime":1,"dynamic":{"quotaLimit":2}}`, `{"dynamic":{"maxIdleTime":1,"quotaLimit":2}}`, []string{"dynamic.maxIdleTime", "dynamic.quotaLimit"}, nil},
		"nobody's":       {"session", false, `{"dynamic":{"idle":1},"x":2}`, `{"dynamic":{"idle":1},"x":2}`, nil, []string{"session: dynamic.idle", "session: x"}},
		"for all realms": {"authentication", true, `{"core.orgConfig":"A"}`, `{"defaults":{"core":{"orgConfig":"A"}}}`, []string{"core.orgConfig"}, nil},
		"as AM has it":   {"authentication", true, `{"defaults":{"core":{"orgConfig":"A"}},"o":1}`, `{"defaults":{"core":{"orgConfig":"A"}},"o":1}`, []string{"core.orgConfig"}, nil},
		"a name with dots": {
			"server-advanced", true, `{"com.iplanet.am.lbcookie.name":"lb"}`, `{"com.iplanet.am.lbcookie.name":"lb"}`, []string{"com.iplanet.am.lbcookie.name"}, nil,
		},
		"a group with dots": {
			"server-security", true, `{"amconfig.header.cookie.com.iplanet.am.cookie.name":"sid"}`, `{"amconfig.header.cookie":{"com.iplanet.am.cookie.name":"sid"}}`,
			[]string{"amconfig.header.cookie.com.iplanet.am.cookie.name"},
			nil,
		},
		"texts that no page has": {
			"sojourn", false, `{"pages.texts":{"en":{"sgnIn":"Hi","busy":{"wath":"Later"},"prompts":{"Shoe size":"Size"}},"xx":{}}}`,
			`{"pages":{"texts":{"en":{"sgnIn":"Hi","busy":{"wath":"Later"},"prompts":{"Shoe size":"Size"}},"xx":{}}}}`,
			[]string{"pages.texts"},
			[]string{"sojourn: pages.texts.en.busy.wath", "sojourn: pages.texts.en.sgnIn", "sojourn: pages.texts.xx"},
		},
		"a null takes back": {"session", false, `{"dynamic.maxIdleTime":null}`, `{"dynamic":{"maxIdleTime":null}}`, []string{"dynamic.maxIdleTime"}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			got, found, unknown, err := Normalize(tc.id, tc.global, []byte(tc.body))
			if err != nil || string(got) != tc.want || !slices.Equal(found, tc.found) || !slices.Equal(unknown, tc.unknown) {
				t.Errorf("%s, %q, %q, %v; want %s, %q, %q", got, found, unknown, err, tc.want, tc.found, tc.unknown)
			}
		})
	}
	for _, body := range []string{`{"dynamic.maxIdleTime":1,"dynamic":{"maxIdleTime":2}}`, `{"dynamic.maxIdleTime":1,"dynamic":3}`, `[]`, `{`, `{"a":1,"a":2}`} {
		var wrong *realm.SettingError
		if got, _, _, err := Normalize("session", false, []byte(body)); !errors.As(err, &wrong) {
			t.Errorf("%s: got %s, %v; want a SettingError", body, got, err)
		}
	}
	_, _, _, err := Normalize("validation", false, []byte(`{"validGotoDestinations":"https://a.example/*, https://b.example/*"}`))
	if err == nil || !strings.Contains(err.Error(), `write ["https://a.example/*","https://b.example/*"] for several values, or ["https://a.example/*, https://b.example/*"]`) {
		t.Error(err)
	}
	if _, _, _, err := Normalize("none", false, []byte(`{}`)); !errors.Is(err, realm.ErrNoDocument) {
		t.Error(err)
	}
}

// Values are stored in PingAM's canonical form, so that releases that accept only that form can read them.
func TestValuesAreStoredInCanonicalForm(t *testing.T) {
	for _, tc := range []struct {
		id         string
		global     bool
		body, want string
	}{
		{"session", false, `{"dynamic":{"maxSessionTime":153722867280912930,"maxIdleTime":" 15 "}}`, `{"dynamic":{"maxIdleTime":15,"maxSessionTime":2147483647}}`},
		{"session", false, `{"general":{"latestAccessTimeUpdateFrequency":9223372036854775807}}`, `{"general":{"latestAccessTimeUpdateFrequency":2147483647}}`},
		{"session", false, `{"dynamic":{"maxIdleTime":null,"x":"1"},"y":[2]}`, `{"dynamic":{"maxIdleTime":null,"x":"1"},"y":[2]}`},
		{"authentication", true, `{"defaults":{"accountlockout":{"loginFailureLockoutMode":"True","loginFailureCount":5.0}}}`, `{"defaults":{"accountlockout":{"loginFailureCount":5,"loginFailureLockoutMode":true}}}`},
		{"authentication", false, `{"security":{"sharedSecret":"s"}}`, `{"security":{}}`},
	} {
		if got, err := (Layers{}).PrepareForStorage(tc.id, []byte(tc.body), tc.global); err != nil || string(got) != tc.want {
			t.Errorf("%s became %s, %v; want %s", tc.body, got, err, tc.want)
		}
	}
}
