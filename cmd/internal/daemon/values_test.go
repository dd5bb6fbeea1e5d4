package daemon

import (
	"log/slog"
	"os"
	"path/filepath"
	"testing"
)

// Values come from environment variables with the permitted names, and from files in the values directory. No
// other variable or file can be read.
func TestOperatorValues(t *testing.T) {
	folder := filepath.Join(t.TempDir(), "values")
	for name, text := range map[string]string{"esv.file": "one\r\n", "scripted.node.key": "\ufeffs3cret", "fqdn": "am.example.com", "../outside": "x"} {
		if err := os.MkdirAll(folder, 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(folder, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("ESV_MAIL_HOST", "mail.example.com")
	t.Setenv("AM_SERVER_FQDN", "am")
	t.Setenv("OTHER", "x")
	v := configuredValues{folder, slog.New(slog.DiscardHandler), func() string { return "login.example.com" }}
	for name, want := range map[string][3]string{ // as a variable, a placeholder, a secret
		"esv.mail.host":     {"mail.example.com", "mail.example.com", ""},
		"esv.mail-host":     {"mail.example.com", "mail.example.com", ""},
		"esv.file":          {"one", "one", "one"},
		"am.server.fqdn":    {"", "am", ""},
		"fqdn":              {"", "am.example.com", "am.example.com"},
		"scripted.node.key": {"", "s3cret", "s3cret"},
		"other":             {},
		"../outside":        {},
		"..":                {},
		"":                  {},
	} {
		variable, _ := v.lookupVariable(name)
		placeholder, _ := v.resolvePlaceholder(name)
		secret, _ := v.readValueFile(name)
		if got := [3]string{variable, placeholder, secret}; got != want {
			t.Errorf("%q is %q, want %q", name, got, want)
		}
	}
	if host, _ := (configuredValues{host: v.host}).resolvePlaceholder("am.server.domain"); host != "" {
		t.Errorf("an unknown placeholder resolved to %q", host)
	}
	t.Setenv("AM_SERVER_FQDN", "")
	if err := os.Unsetenv("AM_SERVER_FQDN"); err != nil {
		t.Fatal(err)
	}
	if host, _ := v.resolvePlaceholder("am.server.fqdn"); host != "login.example.com" {
		t.Errorf("am.server.fqdn resolved to %q, want the server's host name", host)
	}
	if _, ok := (configuredValues{}).readValueFile("fqdn"); ok {
		t.Error("a value file was read although no directory is configured")
	}
}
