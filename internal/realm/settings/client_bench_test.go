package settings

import (
	"strings"
	"testing"
)

// BenchmarkLoadClient measures what a member does for each OAuth client when it first uses a realm.
func BenchmarkLoadClient(b *testing.B) {
	body := `{"coreOAuth2ClientConfig":{"clientName":["Wiki"],"redirectionUris":["https://wiki.example.com/"],"scopes":["openid"]},` +
		`"advancedOAuth2ClientConfig":{"isConsentImplied":true},"sojournConfig":{"logo":"data:image/png;base64,` + strings.Repeat("AAAA", 1000) + `"}}`
	stored, err := PrepareClientForStorage("wiki", []byte(body), ClientWrite{})
	if err != nil {
		b.Fatal(err)
	}
	b.ReportAllocs()
	for b.Loop() {
		if _, _, err := InspectStoredClient("wiki", stored); err != nil {
			b.Fatal(err)
		}
	}
}
