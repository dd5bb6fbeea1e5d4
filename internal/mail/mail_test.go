package mail_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"html"
	"strings"
	"testing"
	"unicode/utf8"

	"pgregory.net/rapid"

	"sojourn/internal/mail"
)

// registration is an email template in frodo's export format.
const registration = `{"_id":"emailTemplate/registration","defaultLocale":"en","enabled":true,"from":"","mimeType":"text/html",
	"styles":"a{color:red}","subject":{"en":"Welcome {{object.givenName}}","fr":"Bienvenue"},
	"html":{"en":"<p>source</p>"},
	"message":{"en":"<p>{{ object.givenName }}, <a href=\"{{object.resumeURI}}\">go on</a></p>","fr":"<p>{{{object.givenName}}}</p>"}}`

func decode(t testing.TB, text string) mail.Template {
	t.Helper()
	template, err := mail.DecodeTemplate(json.RawMessage(text))
	if err != nil {
		t.Fatal(err)
	}
	return template
}

func in(locale string) func(map[string]string) string {
	return func(texts map[string]string) string { return texts[locale] }
}

func TestMessage(t *testing.T) {
	template := decode(t, registration)
	values := map[string]any{"givenName": "Ann <b>&\"'", "resumeURI": mail.Secret("https://a.example/?x=1&y=2")}
	m := template.Render("ann@example.com", in("en"), values)
	if want := "Welcome Ann <b>&\"'"; m.Subject != want {
		t.Errorf("subject %q, want %q", m.Subject, want)
	}
	want := `<p>Ann &lt;b&gt;&amp;&#34;&#39;, <a href="https://a.example/?x=1&amp;y=2">go on</a></p>`
	if m.Body != want || !m.HTML || m.To != "ann@example.com" || m.From != "" {
		t.Errorf("message %q, HTML %v, to %q, from %q", m.Body, m.HTML, m.To, m.From)
	}
	if m = template.Render("a@b.example", in("fr"), values); m.Body != "<p>Ann &lt;b&gt;&amp;&#34;&#39;</p>" {
		t.Errorf("three braces: %q", m.Body)
	}
	plain := decode(t, `{"mimeType":"text/plain","subject":{"en":"{{object.n}} {{object.b}} {{object.l}} {{object.o.x}} {{object.none}}."},"html":{"en":"{{object.s}}"}}`)
	m = plain.Render("a@b.example", in("en"), map[string]any{
		"n": 1.5, "b": true, "l": []any{"x", 2.0}, "o": map[string]any{"x": "y"}, "s": "<a>\r\n.\r\nb",
	})
	if m.Subject != "1.5 true x, 2 y ." || m.Body != "<a> . b" {
		t.Errorf("subject %q, body %q", m.Subject, m.Body)
	}
	if text := fmt.Sprintf("%v %+v %#v %v", m, &m, m, mail.Secret("s3cret")); strings.Contains(text, "<a>") || strings.Contains(text, "s3cret") {
		t.Errorf("formatting a message reveals its body or a secret: %s", text)
	}
}

func TestDecodeRefuses(t *testing.T) {
	tests := []struct{ name, text, member string }{
		{"not an object", `[]`, "template"},
		{"texts that are none", `{"subject":{"en":1}}`, "template"},
		{"no subject", `{"message":{"en":"x"}}`, "subject"},
		{"no message", `{"subject":{"en":"x"}}`, "message"},
		{"another language", `{"mimeType":"text/markdown","subject":{"en":"x"},"message":{"en":"x"}}`, "mimeType"},
		{"a block", `{"subject":{"en":"x"},"message":{"en":"{{#each object.a}}x{{/each}}"}}`, "message.en"},
		{"a condition without an end", `{"subject":{"en":"x"},"message":{"en":"{{#if object.a}}x"}}`, "message.en"},
		{"an end of another condition", `{"subject":{"en":"x"},"message":{"en":"{{#if object.a}}x{{/unless}}"}}`, "message.en"},
		{"two contraries", `{"subject":{"en":"x"},"message":{"en":"{{#if object.a}}x{{else}}y{{else}}z{{/if}}"}}`, "message.en"},
		{"a condition of nothing", `{"subject":{"en":"x"},"message":{"en":"{{#if}}x{{/if}}"}}`, "message.en"},
		{"a helper", `{"subject":{"en":"x"},"message":{"en":"{{upper object.a}}"}}`, "message.en"},
		{"an end missing", `{"subject":{"en":"{{object.a"},"message":{"en":"x"}}`, "subject.en"},
		{"a header in the sender", `{"from":"a@b.example\r\nBcc: c@d.example","subject":{"en":"x"},"message":{"en":"x"}}`, "from"},
		{"a sender that is none", `{"from":"nobody","subject":{"en":"x"},"message":{"en":"x"}}`, "from"},
		{"too long", `{"subject":{"en":"x"},"message":{"en":"` + strings.Repeat("a", 300_000) + `"}}`, "message.en"},
		{"too many values", `{"subject":{"en":"x"},"message":{"en":"` + strings.Repeat("{{object.a}}", 1100) + `"}}`, "message.en"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			_, err := mail.DecodeTemplate(json.RawMessage(tt.text))
			var fault *mail.TemplateError
			if !errors.As(err, &fault) || fault.Field != tt.member {
				t.Errorf("got %v, want a TemplateError for %s", err, tt.member)
			}
		})
	}
}

func TestNormalizeAddressAndParseSender(t *testing.T) {
	for text, want := range map[string]string{
		"ann@example.com": "ann@example.com", "a.b+c@sub.example.com": "a.b+c@sub.example.com", "Ann@Example.com": "Ann@Example.com",
		" ann@example.com": "ann@example.com", "ann@example.com \r\n": "ann@example.com", "\ufeffann@example.com\u00a0\u200b": "ann@example.com",
		"ann@münchen.example": "ann@xn--mnchen-3ya.example", "ann@mu\u0308nchen.example": "ann@xn--mnchen-3ya.example",
		"ann@MÜNCHEN.example": "ann@xn--mnchen-3ya.example", "jörg@münchen.example": "jörg@xn--mnchen-3ya.example",
		`"ann lee"@example.com`: `"ann lee"@example.com`, `"ann"@example.com`: "ann@example.com", `"a\"b"@example.com`: `"a\"b"@example.com`,
		"o'hara@example.com": "o'hara@example.com", "ann@under_score.example": "ann@under_score.example",
		"": "", "ann": "", "ann@": "", "@example.com": "", "Ann <ann@example.com>": "", "<ann@example.com>": "", "ann lee@example.com": "",
		"ann@example.com, bob@example.com": "", "ann@example.com\r\nBcc: bob@example.com": "", "ann@exam\nple.com": "",
		"ann@example.com(x)": "", "g:ann@example.com;": "", "ann@mün chen.example": "", strings.Repeat("a", 250) + "@b.example": "",
	} {
		if got, err := mail.NormalizeAddress(text); got != want || (err == nil) != (want != "") {
			t.Errorf("NormalizeAddress(%q) = %q, %v; want %q", text, got, err, want)
		}
	}
	for text, want := range map[string][2]string{
		"Accounts <no-reply@example.com>": {"Accounts", "no-reply@example.com"}, "no-reply@example.com": {"", "no-reply@example.com"},
		`"Konten, München" <nie@münchen.example>`: {"Konten, München", "nie@xn--mnchen-3ya.example"},
		"": {}, "Accounts": {}, "a@b.example, c@d.example": {}, "A <a@b.example>\r\nX: y": {},
	} {
		if name, address, err := mail.ParseSender(text); name != want[0] || address != want[1] || (err == nil) != (want[1] != "") {
			t.Errorf("ParseSender(%q) = %q, %q, %v", text, name, address, err)
		}
	}
}

func TestTemplateConditionals(t *testing.T) {
	values := map[string]any{"name": "ann", "none": "", "off": "false", "zero": 0.0, "preferences/news": "true", "all": []any{"a"}}
	for text, want := range map[string]string{
		"{{#if object.name}}Hi {{object.name}}{{else}}Hi{{/if}}.":                                              "Hi ann.",
		"{{#if object.none}}a{{else}}b{{/if}}{{#if object.missing}}c{{/if}}":                                   "b",
		"{{#if object.off}}a{{/if}}{{#if object.zero}}b{{/if}}{{#if object.all}}c{{/if}}":                      "c",
		"{{#if object.preferences.news}}{{object.preferences.news}}{{/if}}":                                    "true",
		"{{#if object.name}}1{{#if object.none}}2{{else}}3{{/if}}4{{else}}5{{#if object.name}}6{{/if}}{{/if}}": "134",
		"{{#if object.none}}1{{#if object.name}}2{{else}}3{{/if}}{{/if}}":                                      "",
		"{{#if object.none}}1{{else if object.name}}2{{else}}3{{/if}}":                                         "2",
		"{{#unless object.none}}1{{else}}2{{/unless}}{{! a comment }}{{!-- with {{braces}} --}}":               "1",
		"{{~#if object.name~}} 1 {{~/if~}}":                                                                    " 1 ",
	} {
		m := decode(t, fmt.Sprintf(`{"subject":{"en":"x"},"message":{"en":%q}}`, text)).Render("a@b.example", in("en"), values)
		if m.Body != want {
			t.Errorf("%s: %q, want %q", text, m.Body, want)
		}
	}
}

func TestFrom(t *testing.T) {
	for from, want := range map[string]string{
		`\"ID Cloud Admin\" <>`: "", "Admin < >": "", "&{esv.account.mail.from}": "&{esv.account.mail.from}",
	} {
		if got := decode(t, `{"from":"`+from+`","subject":{"en":"x"},"message":{"en":"x"}}`); got.From != want || got.HasUnresolvedSender() != (want != "") {
			t.Errorf("%s: got the sender %q, unresolved: %v", from, got.From, got.HasUnresolvedSender())
		}
	}
}

// No value can inject markup or headers. In HTML it is escaped, and in the subject it stays on one line.
func TestValuesCannotInjectMarkupOrHeaders(t *testing.T) {
	const before, after = `<a href="`, `">x</a>`
	template := decode(t, `{"subject":{"en":"Hi {{object.v}}"},"message":{"en":"<a href=\"{{object.v}}\">x</a>"}}`)
	rapid.Check(t, func(t *rapid.T) {
		v := rapid.OneOf(rapid.String(), rapid.StringOf(rapid.SampledFrom([]rune("<>\"'&{}\r\n\x00\u2028a")))).Draw(t, "value")
		m := template.Render("a@b.example", in("en"), map[string]any{"v": v})
		inside := strings.TrimSuffix(strings.TrimPrefix(m.Body, before), after)
		if strings.ContainsAny(inside, `<>"'`) || html.UnescapeString(inside) != v {
			t.Fatalf("%q became %q", v, m.Body)
		}
		if strings.ContainsAny(m.Subject, "\r\n\x00\u2028") || !utf8.ValidString(m.Subject) || len(m.Subject) > 500 {
			t.Fatalf("%q became the subject %q", v, m.Subject)
		}
	})
}

func FuzzDecode(f *testing.F) {
	f.Add(registration)
	f.Add(`{"subject":{"en":"{{#if object.a}}{{object.a}}{{else if object.b}}x{{/if}}"},"message":{"en":"{{!-- x --}}"}}`)
	f.Add(`{"mimeType":"text/plain","subject":{"en":"{{object.a}}"},"html":{"en":"{{{object.b.c}}}"}}`)
	f.Fuzz(func(t *testing.T, text string) {
		template, err := mail.DecodeTemplate(json.RawMessage(text))
		if err != nil {
			return
		}
		m := template.Render("a@b.example", in("en"), map[string]any{"a": "<\r\n>", "givenName": "<\r\n>"})
		if strings.ContainsAny(m.Subject, "\r\n") {
			t.Fatalf("the subject %q contains a line break", m.Subject)
		}
	})
}
