package wire_test

import (
	"testing"

	"sojourn/http/wire"
)

func TestParse(t *testing.T) {
	for text, want := range map[string]string{
		"https://app.example.com":                                     "https://app.example.com",
		" HTTPS://App.Example.com ":                                   "https://app.example.com",
		"https://app.example.com:443":                                 "https://app.example.com",
		"https://app.example.com:0443":                                "https://app.example.com",
		"https://app.example.com:":                                    "https://app.example.com",
		"http://localhost:80":                                         "http://localhost",
		"http://LocalHost:*":                                          "http://localhost:*",
		"http://localhost:443":                                        "http://localhost:443",
		"http://localhost:8765":                                       "http://localhost:8765",
		"http://my_app.intern":                                        "http://my_app.intern",
		"http://[2001:DB8:0::1]:8080":                                 "http://[2001:db8::1]:8080",
		"https://münchen.example":                                     "https://xn--mnchen-3ya.example",
		"https://MÜNCHEN.example:443":                                 "https://xn--mnchen-3ya.example",
		"https://straße.example":                                      "https://xn--strae-oqa.example",
		"https://xn--mnchen-3ya.de":                                   "https://xn--mnchen-3ya.de",
		"capacitor://localhost":                                       "capacitor://localhost",
		"ionic://localhost":                                           "ionic://localhost",
		"tauri://localhost":                                           "tauri://localhost",
		"chrome-extension://aaaabbbbccccddddeeeeffffgggghhhh":         "chrome-extension://aaaabbbbccccddddeeeeffffgggghhhh",
		"safari-web-extension://5E2C0B1A-0000-4000-8000-0123456789AB": "safari-web-extension://5e2c0b1a-0000-4000-8000-0123456789ab",

		"": "", "*": "", "null": "", "app.example.com": "", "localhost:8080": "", "file://": "", "file://host": "", "https://": "",
		"https://app.example.com/": "", "https://app.example.com?": "", "https://app.example.com#": "", "https://u@app.example.com": "",
		"https://*.example.com": "", "http://app.example.com:*": "", "https://localhost:*": "", "https://a b": "", "https://a:99999": "", "https://a:0": "", "https://a:b": "", "https://a%41": "",
		"https://[::1%25eth0]": "", "https://a,https://b": "", "capacitor://lo%63alhost": "", "://a": "",
		"https://a／b": "", "https://a：80": "", "capacitor://[::1]": "",
	} {
		got, err := wire.ParseOrigin(text)
		if got != want || (err == nil) != (want != "") {
			t.Errorf("%q: %q, %v, want %q", text, got, err, want)
		}
	}
}

// ParseOrigin returns the canonical form: parsing the result again does not change it.
func FuzzOrigin(f *testing.F) {
	for _, seed := range []string{"https://app.example.com:443", "http://[::1]:80", "https://münchen.example", "capacitor://localhost", "https://xn--a"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		got, err := wire.ParseOrigin(text)
		if err != nil {
			return
		}
		if again, err := wire.ParseOrigin(got); again != got || err != nil {
			t.Errorf("%q was parsed as %q, which parses as %q, %v", text, got, again, err)
		}
	})
}
