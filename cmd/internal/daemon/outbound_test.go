package daemon

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"sojourn/cmd/internal/config"
	"sojourn/http/outbound"
)

func TestProxyVariablesApplyOnlyOnRequest(t *testing.T) {
	getenv := func(name string) string { return map[string]string{"https_proxy": "proxy.example:3128"}[name] }
	for _, fromEnvironment := range []bool{false, true} {
		if proxy, err := loadProxy(config.OutboundProxy{FromEnvironment: fromEnvironment}, getenv); err != nil || (proxy != nil) != fromEnvironment {
			t.Errorf("fromEnvironment is %v: got %v, %v", fromEnvironment, proxy, err)
		}
	}
	if _, err := loadProxy(config.OutboundProxy{FromEnvironment: true}, func(string) string { return "" }); err == nil {
		t.Error("fromEnvironment was accepted without a variable")
	}
}

func TestMailOAuthDefaults(t *testing.T) {
	file := filepath.Join(t.TempDir(), "secret")
	google := config.Mail{OAuthClientSecretFile: file, OAuthRefreshTokenFile: file}
	if _, err := loadMailOAuth(google, outbound.Network{}); err == nil || !strings.Contains(err.Error(), "mail.oauthClientSecretFile") {
		t.Errorf("without the file: %v", err)
	}
	if err := os.WriteFile(file, []byte("s3cret\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for want, c := range map[string]config.Mail{
		googleTokenURL + " ": google,
		"https://login.microsoftonline.com/t/oauth2/v2.0/token " + microsoftMailScope: {OAuthClientSecretFile: file, OAuthTenant: "t"},
	} {
		if got, err := loadMailOAuth(c, outbound.Network{}); err != nil || got.TokenURL+" "+got.Scope != want {
			t.Errorf("got %+v, %v; want %s", got, err, want)
		}
	}
}
