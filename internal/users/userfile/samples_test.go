package userfile

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
	"sojourn/internal/users/password"
)

// summarize describes the properties that decide whether and how a user can log in.
func summarize(t *testing.T, u User) string {
	t.Helper()
	facts := []string{u.Name}
	add := func(applies bool, fact string) {
		if applies {
			facts = append(facts, fact)
		}
	}
	if u.Hash != "" {
		ok, err := password.Verify(u.Hash, "correct horse")
		add(true, map[bool]string{true: "password", false: "wrong hash"}[ok && err == nil])
	}
	add(len(u.Attributes["mail"]) > 0, "mail")
	add(len(u.Attributes[identity.AttributeUnverifiedEmail]) > 0, "unverified")
	add(u.Status == identity.Inactive, "disabled")
	add(u.MustChangePassword(), "temporary")
	apps := factor.Devices(u.Identity, factor.OATH)
	add(factor.OnlyMissing(apps), "blocked")
	add(len(apps) > 0 && !factor.OnlyMissing(apps), "app")
	add(len(factor.Devices(u.Identity, factor.WebAuthn)) > 0, "passkey")
	add(u.SourceID != "", "id")
	add(u.Role(testOptions().Roles) != 0, "role")
	for _, name := range slices.Concat(u.Groups(), u.Links()) {
		add(true, "+"+name)
	}
	return strings.Join(facts, " ")
}

var samples = map[string][]string{
	"keycloak.json": {
		"keycloak-plain password mail id +staff +staff/berlin", "keycloak-totp password mail app id", "keycloak-passkey password mail passkey id",
		"keycloak-temporary password mail unverified temporary id", "keycloak-disabled password mail disabled id", "keycloak-linked mail id +google-1078",
	},
	"auth0-users.ndjson":  {"auth0-plain@example.com mail", "auth0-disabled@example.com mail disabled", "auth0-mfa@example.com mail blocked"},
	"auth0-hashes.ndjson": {"auth0hash-plain@example.com password mail"},
	"okta.csv":            {"oktacsv-plain@example.com mail"},
	"okta.json":           {"okta-plain@example.com mail", "okta-disabled@example.com mail disabled"},
	"entra-template.csv":  {"template-plain@example.com", "template-disabled@example.com disabled"},
	"entra-download.csv":  {"entra-plain@example.com mail", "entra-disabled@example.com disabled", "entra-mfa@example.com mail blocked"},
	"entra-graph.json":    {"graph-plain@example.com mail +staff", "graph-disabled@example.com mail disabled", "graph-temporary@example.com mail temporary"},
	"google.csv": {
		"googlecsv-plain@example.com mail", "googlecsv-disabled@example.com mail disabled", "googlecsv-mfa@example.com mail blocked",
		"googlecsv-temporary@example.com password mail temporary",
	},
	"google.json":   {"google-plain@example.com mail", "google-disabled@example.com mail disabled", "google-mfa@example.com mail blocked"},
	"openldap.ldif": {"ldif-plain password mail id +sales +staff +unix", "ldif-temporary password mail temporary id +unix", "ldif-disabled password mail disabled id"},
	"authelia.yml":  {"authelia-plain password mail +dev +staff", "authelia-disabled password mail disabled"},
	"htpasswd":      {"apr1-plain password", "bcrypt-plain password", "sha1-plain password", "sha256-plain password", "sha512-plain password", "des-plain"},
	"pingam.json":   {"am-plain mail +staff"},
	"pingidm.json":  {"idm-plain mail"},
	"django.json":   {"django-plain password mail"},
	"scim.json":     {"scim-plain mail +staff"},
}

func readSample(t testing.TB, name string) string {
	text, err := os.ReadFile(filepath.Join("testdata", name))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestSamples(t *testing.T) {
	for name, want := range samples {
		t.Run(name, func(t *testing.T) {
			users, interpretation := readValid(t, readSample(t, name), testOptions())
			var got []string
			for _, u := range users {
				got = append(got, summarize(t, u))
			}
			if !slices.Equal(got, want) {
				t.Errorf("got  %q\nwant %q", got, want)
			}
			shown, _ := json.Marshal(interpretation)
			for _, u := range users {
				delete(u.Attributes, string(factor.OATH))
				shown = fmt.Append(shown, u.Attributes)
			}
			for _, secret := range []string{"Spring-Horse", "$2b$", "$2y$", "$argon2", "$6$", "SSHA", "pbkdf2_", "abcdefghij"} {
				if strings.Contains(string(shown), secret) {
					t.Errorf("%q is in the attributes or the interpretation: %s", secret, shown)
				}
			}
		})
	}
}

// Editors and spreadsheets save a file in many ways, which must all give the same users.
func TestSamplesSavedDifferently(t *testing.T) {
	separatedBy := func(separator string) func(string) string {
		return func(s string) string {
			parts := strings.Split(s, `"`)
			for i := 0; i < len(parts); i += 2 {
				parts[i] = strings.ReplaceAll(parts[i], ",", separator)
			}
			return strings.Join(parts, `"`)
		}
	}
	anyFile := map[string]func(string) string{
		"CRLF":             func(s string) string { return strings.ReplaceAll(s, "\n", "\r\n") },
		"CR":               func(s string) string { return strings.ReplaceAll(s, "\n", "\r") },
		"byte order mark":  func(s string) string { return "\ufeff" + s },
		"no final newline": strings.TrimSpace,
		"blank lines":      func(s string) string { return "\n\n" + s + "\n\n" },
		"trailing spaces":  func(s string) string { return strings.ReplaceAll(s, "\n", " \n") },
	}
	tables := map[string]func(string) string{
		"semicolons":      separatedBy(";"),
		"tabs":            separatedBy("\t"),
		"padded cells":    separatedBy(", "),
		"sep line":        func(s string) string { return "sep=;\n" + separatedBy(";")(s) },
		"title":           func(s string) string { return "Email\nExported on Monday,,\n\n" + s },
		"empty column":    func(s string) string { return strings.ReplaceAll(s, "\n", ",\n") },
		"empty rows":      func(s string) string { return s + ",,,\n,,,\n" },
		"totals":          func(s string) string { return s + "Total,,3\n" },
		"German booleans": strings.NewReplacer("True", "WAHR", "False", "FALSCH", ",Yes,", ",Ja,", ",No,", ",Nein,").Replace,
	}
	for name := range samples {
		text := readSample(t, name)
		want, _ := readValid(t, text, testOptions())
		for _, variations := range []map[string]func(string) string{anyFile, tables} {
			for variation, save := range variations {
				if tables[variation] != nil && !strings.HasSuffix(name, ".csv") {
					continue
				}
				t.Run(name+"/"+variation, func(t *testing.T) {
					if got, _ := readValid(t, save(text), testOptions()); !reflect.DeepEqual(got, want) {
						t.Errorf("got  %+v\nwant %+v", got, want)
					}
				})
			}
		}
	}
}
