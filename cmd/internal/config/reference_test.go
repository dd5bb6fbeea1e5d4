package config

import (
	"maps"
	"strings"
	"testing"
	"time"
)

func TestReferenceDescribesEveryKey(t *testing.T) {
	missing := ldapFields()
	for _, f := range listFields() {
		missing[f.key] = f
	}
	maps.DeleteFunc(missing, func(_ string, f field) bool { return f.layer != "" })
	for _, section := range Reference() {
		for _, key := range section.Keys {
			if _, known := missing[key.Name]; !known || !strings.HasSuffix(key.Description, ".") {
				t.Errorf("%s is unknown, repeated or not described: %q", key.Name, key.Description)
			}
			delete(missing, key.Name)
		}
	}
	for key := range missing {
		t.Errorf("the reference lacks %s", key)
	}
}

func TestDurationsAcceptDays(t *testing.T) {
	for _, f := range listFields() {
		if _, isDuration := f.pointerIn(&Config{}).(*time.Duration); !isDuration {
			continue
		}
		for _, s := range []Sources{
			{File: []byte(strings.Replace(f.key, ".", ":\n  ", 1) + ": 2d")},
			{Env: []string{f.envVar() + "=2d"}},
			{Flags: map[string]string{f.key: "2d"}},
		} {
			if l, err := Load(s); err != nil || f.formatValue(&l.Config) != "48h0m0s" {
				t.Errorf("%s: got %s, %v", f.key, f.formatValue(&l.Config), err)
			}
		}
	}
}

func TestKeySuggestions(t *testing.T) {
	for key, want := range map[string]string{
		"http.cors": "http.origins", "http.port": "http.addr", "http.tls_cert": "http.tlsCert", "http.orgins": "http.origins",
		"htp": "http", "smtp": "mail", "http.host": "", "http.tls": "", "mail.pass": "", "log.file": "", "cookie.path": "",
		"limits.rate": "", "cluster.name": "", "logins.host": "", "limits.maxTime": "", "metrics.path": "",
	} {
		_, err := Load(Sources{Flags: map[string]string{key: "x"}})
		_, got, _ := strings.Cut(err.Error(), "did you mean ")
		if got = strings.TrimSuffix(got, "?"); got != want {
			t.Errorf("%s: suggested %q, want %q", key, got, want)
		}
	}
	_, err := Load(Sources{Env: []string{"SOJOURN_HTTP_PORT=1"}})
	if !strings.HasSuffix(err.Error(), "did you mean SOJOURN_HTTP_ADDR?") {
		t.Errorf("SOJOURN_HTTP_PORT: %v", err)
	}
}
