package redact

import (
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"
)

func TestMessage(t *testing.T) {
	const traceID = "Trace ID: 12345678-90ab-4cde-8f01-234567890abc"
	for text, want := range map[string]string{
		"AADSTS7000222: expired.\r\n" + traceID:   "AADSTS7000222: expired. " + traceID,
		"wrong secret 'p@ss w/rd+1'":              "wrong secret '[redacted]'",
		"client_secret=p%40ss+w%2Frd%2B1&x=1":     "client_secret=[redacted]&x=1",
		"the code c was rejected":                 "the code [redacted] was rejected",
		"bad token eyJhbGci.eyJzdWIi.c2ln":        "bad token [redacted]",
		"bad token " + strings.Repeat("Ab1", 20):  "bad token [redacted]",
		"a\x1b[31m\u202eb\x00d":                   "a [31m b d",
		strings.Repeat("é ", 400):                 strings.Repeat("é ", 149) + "é…",
		strings.Repeat("x ", 147) + "p@ss w/rd+1": strings.Repeat("x ", 147) + "[reda…",
	} {
		if got := Message(text, "", "c", "p@ss w/rd+1"); got != want {
			t.Errorf("Message(%q) = %q, want %q", text, got, want)
		}
	}
}

func FuzzMessage(f *testing.F) {
	f.Add("before\n\xff", "after")
	f.Fuzz(func(t *testing.T, before, after string) {
		const secret = "Zq8-secret-Value"
		got := Message(before+secret+after, secret)
		if strings.Contains(got, secret) || !utf8.ValidString(got) || utf8.RuneCountInString(got) > MaxMessageRunes || strings.ContainsFunc(got, unicode.IsControl) {
			t.Errorf("got %q", got)
		}
	})
}
