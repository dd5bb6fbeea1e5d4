package proxyconfig_test

import (
	"strings"
	"testing"

	"sojourn/http/manage/proxyconfig"
	"sojourn/http/wire"
)

func TestAddressesCannotAddDirectives(t *testing.T) {
	for _, proxy := range proxyconfig.Proxies() {
		site := proxyconfig.Site{
			App: wire.ForwardAuthApp{ID: "wiki", URL: "https://wiki.example.com/{a};"}, Realm: "/a b/$c", Sojourn: "https://login.example.com/am/", Backend: proxyconfig.DefaultBackend,
		}
		if text, err := proxy.Render(site); err != nil || !strings.Contains(text, "?realm=/a+b/%24c&application=wiki") || strings.Contains(text, "{a}") {
			t.Errorf("%s: %v\n%s", proxy.Name, err, text)
		}
		for _, site.Backend = range []string{"http://a;b", "http://a/$b", `http://a"`, "a:80", "http://a/path"} {
			if text, err := proxy.Render(site); err == nil {
				t.Errorf("%s accepts %q:\n%s", proxy.Name, site.Backend, text)
			}
		}
	}
}
