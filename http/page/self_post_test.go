package page_test

import (
	"net/http"
	"strings"
	"testing"

	"sojourn/internal/testenv"
)

// Neither a journey nor an OAuth client can make the visitor's browser post a form to this
// server, where it would act with the visitor's session of another realm.
func TestNoAutomaticPostToThisServer(t *testing.T) {
	testenv.SkipUnlessSlow(t, "tries many cases")
	for target, allowed := range map[string]bool{
		"https://idp.example.com/am/oauth2/authorize": true,
		"http://login.example.com/app/callback":       true,
		"/app/callback":                               true,
		"http://login.example.com/am/XUI/return":      true,
		"https://bücher.example/callback":             true,
		"http://192.0.2.1/am/XUI/":                    true,

		"/am/operate?user=chief":                       false,
		"/am/XUI/account/delete":                       false,
		"/am/oauth2/authorize":                         false,
		"/am/json/sessions?_action=logout":             false,
		"/am/XUI":                                      false,
		"/am//%6Fperate":                               false,
		"?realm=/":                                     false,
		"account/delete":                               false,
		"http://LOGIN.example.com:80/am/operate":       false,
		"http://x@login.example.com/am/operate":        false,
		"https://public.example.com/am/operate":        false, // by X-Forwarded-Host
		"//login.example.com/am/operate":               false,
		"///login.example.com/am/operate":              false,
		"http:/am/operate":                             false,
		"http:account/delete":                          false,
		"http://ｌogin.example.com/am/operate":          false,
		"http://0x7f.1/am/operate":                     false,
		"/app/%2e%2e/am/operate":                       false,
		"/am/XUI/return/../account/delete":             false,
		"/app\\..\\am\\operate":                        false,
		" http://login.example.com/am/operate":         false,
		"http://login.example.com/a%2Fb/../am/operate": false,
	} {
		g := newGallery(t)
		g.postTo = target
		for source, path := range map[string]string{"journey": login + "?realm=/alpha", "OAuth client": authorizeURL("post", "redirect_uri", target)} {
			shown := g.get(path, withHeader("X-Forwarded-Host", "public.example.com"))
			posts := strings.Contains(shown.Body.String(), "data-press")
			if posts != allowed || (shown.Code == http.StatusOK) != allowed {
				t.Errorf("%s, %q: status %d, posts a form: %t", source, target, shown.Code, posts)
			}
		}
	}
}

// A realm's login page, which its custom CSS can read, does not name the user of another realm.
func TestLoginPageNamesOnlyUsersOfItsRealm(t *testing.T) {
	g := newGallery(t)
	token, _ := g.fixture.Login("/", "bjensen")
	for in, want := range map[string]bool{"/": true, "/alpha": false} {
		shown := g.get(login+"?service=Secret&realm="+in, withSession(token))
		if named := strings.Contains(shown.Body.String(), "bjensen"); shown.Code != http.StatusOK || named != want {
			t.Errorf("realm %s: status %d, names the user: %t", in, shown.Code, named)
		}
	}
}
