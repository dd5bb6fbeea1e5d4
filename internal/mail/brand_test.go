package mail_test

import (
	"strings"
	"testing"
	"time"

	"sojourn/internal/mail"
	"sojourn/internal/realm"
)

const testLink = "https://login.example.com/am/XUI/?realm=%2F&suspendedId=abc"

// composeEmail renders a plain text template with one language and a link.
func composeEmail(branded bool, language, body string, theme realm.Theme, lifetime time.Duration) mail.Message {
	template := mail.Template{
		Subjects: map[string]string{language: "Reset"}, Bodies: map[string]string{language: body}, Buttons: map[string]string{language: "Go"}, Branded: branded,
	}
	return template.Compose("ann@example.com", mail.Content{
		Brand:    mail.Brand{Theme: theme, Host: "login.example.com", Origin: "https://login.example.com"},
		Localize: func(translations map[string]string) string { return translations[language] },
		Values:   map[string]any{"name": "<b>Ann</b>", mail.LinkVariable: mail.Secret(testLink)}, LinkLifetime: lifetime,
	})
}

func TestBrandedEmail(t *testing.T) {
	m := composeEmail(true, "en", "{{object.name}} at {{object.site}}:\n{{object.resumeURI}}\n\nBye", realm.Theme{Name: "Shop <i>\r\nBcc: x", Accent: "#123456"}, time.Hour)
	const name = "Shop <i> Bcc: x"
	if want := "<b>Ann</b> at " + name + ":\n" + testLink + "\n\nThe link is valid for 1 hour.\n\nBye\n\n-- \n" + name + "\nlogin.example.com\n"; m.Body != want {
		t.Errorf("text is %q, want %q", m.Body, want)
	}
	if m.Subject != "Reset – "+name || m.SenderName != name {
		t.Errorf("subject is %q and sender %q", m.Subject, m.SenderName)
	}
	for _, want := range []string{`bgcolor="#123456"`, `href="` + strings.ReplaceAll(testLink, "&", "&amp;") + `"`, ">Go</a>", "&lt;b&gt;Ann", "valid for 1 hour", `dir="ltr"`} {
		if !strings.Contains(m.Alternative, want) {
			t.Errorf("the HTML lacks %s:\n%s", want, m.Alternative)
		}
	}
	if strings.Count(m.Alternative, "<a ") != 1 || strings.Contains(m.Alternative, "<i>") || strings.Contains(m.Alternative, "<b>") {
		t.Errorf("the HTML must have one link and no markup from values:\n%s", m.Alternative)
	}
	if arabic := composeEmail(true, "ar", "x", realm.Theme{Name: "Shop"}, 0); !strings.Contains(arabic.Alternative, `<html lang="ar" dir="rtl">`) {
		t.Errorf("Arabic is not right to left:\n%s", arabic.Alternative)
	}
}

func TestRealmWithoutBrandingSendsPlainText(t *testing.T) {
	m := composeEmail(true, "en", "{{object.resumeURI}}", realm.Theme{}, time.Hour)
	if m.Body != testLink+"\n\nThe link is valid for 1 hour.\n" || m.Subject != "Reset" || m.Alternative != "" {
		t.Errorf("got %q, %q and %q", m.Subject, m.Body, m.Alternative)
	}
}

func TestBrandedCode(t *testing.T) {
	m := mail.Brand{Theme: realm.Theme{Name: "Shop"}}.Apply(mail.Message{Body: "Your code: 123456\n\nBye"}, mail.Layout{Language: "en", Code: "123456"})
	if !strings.HasPrefix(m.Body, "Your code: 123456\n") || !strings.Contains(m.Alternative, ">123456</p>") || strings.Contains(m.Alternative, "<a ") {
		t.Errorf("got %q and\n%s", m.Body, m.Alternative)
	}
}

func TestCustomTemplateIsNotBranded(t *testing.T) {
	m := composeEmail(false, "en", "{{object.site}} {{object.siteName}}\n{{object.resumeURI}}\n", realm.Theme{Name: "Shop"}, time.Hour)
	if m.Body != "login.example.com Shop\n"+testLink+"\n" || m.Subject != "Reset" || m.Alternative != "" || m.SenderName != "" {
		t.Errorf("the email was changed: %q, %q", m.Subject, m.Body)
	}
	if _, err := mail.DecodeTemplate([]byte(`{"branded":true,"subject":{"en":"a"},"message":{"en":"b"}}`)); err == nil {
		t.Error("a branded HTML template was accepted")
	}
}

func TestEmailLogo(t *testing.T) {
	for logo, want := range map[string]string{
		"data:image/png;base64,AAAA":     `src="cid:logo.png"`,
		"data:image/svg+xml;base64,AAAA": `src="data:image/svg&#43;xml;base64,AAAA"`,
		"/logo.png":                      `src="https://login.example.com/logo.png"`,
	} {
		m := composeEmail(true, "en", "x", realm.Theme{Logo: logo}, 0)
		if !strings.Contains(m.Alternative, want) || (m.Logo != nil) != strings.Contains(want, "cid:") {
			t.Errorf("%s: attached %v, want %s in\n%s", logo, m.Logo != nil, want, m.Alternative)
		}
	}
}

func TestLinkLifetimeInWords(t *testing.T) {
	const day = 24 * time.Hour
	for _, tc := range []struct {
		language string
		lifetime time.Duration
		want     string
	}{
		{"en", time.Second, "1 minute"},
		{"en", 5*time.Minute - time.Second, "4 minutes"},
		{"en", 90 * time.Minute, "90 minutes"},
		{"nl", 36 * time.Hour, "36 hours"},
		{"de-AT", 7 * day, "7 Tage"},
		{"fr", time.Hour, "1 heure"},
		{"es", 10*day + time.Minute, "10 días"},
		{"ar", 2 * time.Hour, "ساعتين"},
		{"ar", 7 * day, "7 أيام"},
		{"ar", 30 * time.Minute, "30 دقيقة"},
	} {
		if got := composeEmail(false, tc.language, "{{object.expiresIn}}", realm.Theme{}, tc.lifetime).Body; got != tc.want {
			t.Errorf("%v in %s is %q, want %q", tc.lifetime, tc.language, got, tc.want)
		}
	}
}

func TestLongLinkIsNotTruncated(t *testing.T) {
	link := testLink + "&goto=" + strings.Repeat("x", 8000)
	template := mail.Template{Bodies: map[string]string{"en": "{{object.resumeURI}}"}}
	if m := template.Render("", func(all map[string]string) string { return all["en"] }, map[string]any{mail.LinkVariable: mail.Secret(link)}); m.Body != link {
		t.Errorf("a link of %d bytes has %d in the email", len(link), len(m.Body))
	}
}
