package page_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"sojourn/cts/session"
)

// The account page offers to sign out everywhere else right after an authenticator was added or removed.
func TestOfferToSignOutElsewhere(t *testing.T) {
	const offer = "Sign out everywhere else"
	add := func(attribute string, ago time.Duration) func(*gallery, session.TokenID) string {
		return func(g *gallery, _ session.TokenID) string {
			g.fixture.Users.All["/alpha"]["bjensen"].Attributes[attribute] = []string{fmt.Sprintf(`{"uuid":"n1","createdDate":%d}`, g.fixture.Now.Add(-ago).UnixMilli())}
			return account
		}
	}
	post := func(device, form string) func(*gallery, session.TokenID) string {
		return func(g *gallery, token session.TokenID) string {
			return g.do(http.MethodPost, account+"/device?"+device, form, withSession(token)).Header().Get("Location")
		}
	}
	for name, tc := range map[string]struct {
		change  func(*gallery, session.TokenID) (next string)
		offered bool
	}{
		"just added":                {add("pushDeviceProfiles", time.Minute), true},
		"added an hour ago":         {add("pushDeviceProfiles", time.Hour), false},
		"removed":                   {post("kind=oath&id=o1", "remove=1"), true},
		"renamed":                   {post("kind=oath&id=o1", "name=Mine"), false},
		"remembered device removed": {post("kind=profile&id=d%2F1+%25", "remove=1"), false},
	} {
		t.Run(name, func(t *testing.T) {
			g, token := newGalleryWithUser(t)
			other, _ := g.fixture.Login("/alpha", "bjensen")
			page := parse(t, g.get(tc.change(g, token), withSession(token)).Body.String())
			if strings.Contains(page.text, offer) != tc.offered || !strings.Contains(page.text, "Security") {
				t.Fatalf("want the offer: %t\n%s", tc.offered, page.text)
			}
			if !tc.offered {
				return
			}
			next := g.do(http.MethodPost, account, page.submit(t, 0, offer, nil).Encode(), withSession(token)).Header().Get("Location")
			if after := g.get(next, withSession(token)).Body.String(); !strings.Contains(after, "Saved.") || strings.Contains(after, offer) {
				t.Errorf("after signing out elsewhere: %s", after)
			}
			if a := g.get(account, withSession(other)); a.Code == http.StatusOK {
				t.Error("the other session is still valid")
			}
		})
	}
}
