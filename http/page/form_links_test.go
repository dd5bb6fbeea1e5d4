package page_test

import (
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// offerAllLinks gives the gallery's realms an identity provider and the links of the built-in journeys.
func (g *gallery) offerAllLinks() {
	link := func(tree, text string) realm.TreeLink {
		return realm.TreeLink{Tree: tree, Texts: map[string]string{"en": text}, StartsWithPasskey: tree == "Passkey"}
	}
	g.links = &realm.TreeLinks{
		Login: []realm.TreeLink{
			link("Name", "Find your name"), link("Passkey", "Use a key"), link("Provider", "With {{provider}}"),
			link("ProviderRegistration", "Join with {{provider}}"), link("Registration", "Join"), link("ResetPassword", "Forgot it?"),
		},
		Account: []realm.TreeLink{link("Secret", "Custom change"), link("UpdateMail", "New address"), link("AddProvider", "Link {{provider}}")},
	}
	for _, settings := range g.fixture.Realms {
		settings.IdentityProviders = realm.IdentityProviders{{Name: "corp"}}
	}
}

// linkTexts returns the texts of the links in the page's main element, in order.
func (d document) linkTexts() (texts []string) {
	for _, a := range findElements(d.all("main")[0], "a") {
		texts = append(texts, textContent(a))
	}
	return texts
}

func TestEachFormHasOnlyTheLinksThatFit(t *testing.T) {
	for query, want := range map[string][]string{
		"":                  {"Forgot it?", "Use a key", "With corp", "Find your name", "Join"},
		"?ForceAuth=true":   {"Forgot it?", "Use a key", "With corp", "Find your name"},
		"?service=Register": {"Join with corp", "Sign in", "Write"},
		"?service=Name":     {"help", "Back to sign in"},
		"?service=Passkey":  {"Back to sign in"},
		"?service=AppCode":  {"Back to sign in"},
		"?service=Secret":   {"Cancel"},
		"?service=Scan":     {"Open the app on this device", "Cancel"},
		"?service=Reset":    nil,
		"?service=Choice":   nil,
	} {
		g := newGallery(t)
		g.offerAllLinks()
		if got := parse(t, g.get(login+query).Body.String()).linkTexts(); !slices.Equal(got, want) {
			t.Errorf("%q has the links %q, want %q", query, got, want)
		}
	}
}

func TestLinksKeepTheDestination(t *testing.T) {
	g := newGallery(t)
	g.offerAllLinks()
	for query, want := range map[string]string{
		"?goto=/a&ForceAuth=true":  `href="/am/XUI/?ForceAuth=true&amp;goto=%2Fa&amp;service=Passkey"`,
		"?goto=/a&service=Passkey": `href="/am/XUI/?goto=%2Fa">Back to sign in`,
	} {
		if page := g.get(login + query).Body.String(); !strings.Contains(page, want) {
			t.Errorf("%s has no %s:\n%s", query, want, page)
		}
	}
}

// An application may require the journey that it names, so only the default journey has autofill.
func TestPasskeyAutofillOnlyInTheDefaultJourney(t *testing.T) {
	g := newGallery(t)
	if page := g.get(login).Body.String(); strings.Contains(page, "webauthn") {
		t.Error("a realm without a passkey journey offers autofill")
	}
	g.offerAllLinks()
	for query, want := range map[string]bool{"": true, "?service=Hidden": false} {
		page := g.get(login + query).Body.String()
		if strings.Contains(page, " data-autofill>") != want || strings.Contains(page, `autocomplete="username webauthn"`) != want {
			t.Errorf("%q: want autofill %t:\n%s", query, want, page)
		}
	}
}

func TestStepsWithoutAHeaderGetAHeading(t *testing.T) {
	g := newGallery(t)
	for tree, want := range map[string]string{
		"Login": "Sign in", "AppCode": "Enter your code", "Scan": "Set up your authenticator app", "Setup": "Set up your authenticator app",
		"Passkey": "Use your passkey", "NewPasskey": "Create a passkey", "Poll": "Waiting for confirmation", "Missing": "Unable to continue",
		"Busy": "Temporarily unavailable",
	} {
		if got := textContent(parse(t, g.get(login+"?service="+tree).Body.String()).all("h1")[0]); got != want {
			t.Errorf("%s has the heading %q, want %q", tree, got, want)
		}
	}
}

func TestQRCodeStaysUntilItsCodeIsAccepted(t *testing.T) {
	g := newGallery(t)
	const at, key = login + "?service=Setup", "JBSW Y3DP"
	page := parse(t, g.get(at).Body.String())
	for _, step := range []struct {
		code    string
		showsQR bool
	}{{"000000", true}, {"000000", true}, {"654321", false}} {
		if !strings.Contains(page.text, key) || !strings.Contains(page.text, "one-time-code") {
			t.Fatalf("the QR code and its field are not on one page:\n%s", page.text)
		}
		page = parse(t, g.do(http.MethodPost, at, page.submit(t, 0, "", url.Values{"IDToken1": {step.code}}).Encode()).Body.String())
		if strings.Contains(page.text, key) != step.showsQR {
			t.Fatalf("after %s, want the QR code: %t\n%s", step.code, step.showsQR, page.text)
		}
	}
	if page := g.get(login + "?service=Scan").Body.String(); strings.Contains(page, "one-time-code") || !strings.Contains(page, key) {
		t.Errorf("a QR code that is stored at once was confirmed without the user:\n%s", page)
	}
}

func TestNewPasswordPageNamesItsAccountAndEachRuleOnce(t *testing.T) {
	g := newGallery(t)
	const at = login + "?service=Reset"
	page := parse(t, g.get(at).Body.String())
	if !strings.Contains(page.text, `autocomplete="username" value="ann &lt;1&gt;"`) {
		t.Errorf("no username for password managers:\n%s", page.text)
	}
	refused := g.do(http.MethodPost, at, page.submit(t, 0, "", url.Values{"IDToken1": {"short"}, "live": {"IDToken1"}}).Encode()).Body.String()
	if strings.Count(refused, "At least 8 characters.") != 1 || !strings.Contains(refused, `class="fault"`) {
		t.Errorf("want the violated rule once, as an error:\n%s", refused)
	}
}

func TestRecoveryCodesCanBeCopiedAndDownloaded(t *testing.T) {
	g, token := newGalleryWithUser(t)
	page := parse(t, g.do(http.MethodPost, account+"/device?kind=oath&id=o1", "codes=1", withSession(token)).Body.String())
	href, _ := attr(page.all("a")[0], "href")
	file, err := url.PathUnescape(strings.TrimPrefix(href, "data:text/plain;charset=utf-8,"))
	if err != nil || file != textContent(page.all("pre")[0])+"\n" || !strings.Contains(page.text, "data-copy") {
		t.Errorf("the download is %q (%v):\n%s", href, err, page.text)
	}
}

func TestAccountActionsAreNextToTheirSubjects(t *testing.T) {
	g, token := newGalleryWithUser(t)
	g.offerAllLinks()
	g.fixture.Users.All["/alpha"]["bjensen"].Attributes["webauthnDeviceProfiles"] = []string{`{"uuid":"w1","deviceName":"New Security Key","credentialId":"AQ"}`}
	page := parse(t, g.get(account+"?saved=email", withSession(token)).Body.String())
	for _, want := range []string{`service=UpdateMail"><span aria-hidden="true">Change</span>`, `aria-label="Manage: Passkey"`, "Link corp", "Custom change"} {
		if !strings.Contains(page.text, want) {
			t.Errorf("the page has no %s:\n%s", want, page.text)
		}
	}
	if page.alert() != "Your email address has been changed." {
		t.Errorf("the message is %q", page.alert())
	}
}

func TestTheOnlyWayToSignInCannotBeUnlinked(t *testing.T) {
	for hash, removable := range map[string]bool{"": false, "hash of Old-Horse-9": true} {
		g := newGallery(t)
		g.offerAllLinks()
		user := identity.Identity{Realm: "/alpha", Name: "dora", Status: identity.Active, Hash: identity.Hash(hash), Attributes: map[string][]string{"aliasList": {"corp-1"}}}
		if _, err := g.fixture.Users.PutIdentity(t.Context(), user, false); err != nil {
			t.Fatal(err)
		}
		token, _ := g.fixture.Login("/alpha", "dora")
		page := g.get(account, withSession(token)).Body.String()
		if strings.Contains(page, "Remove: corp") != removable || strings.Contains(page, "your only way to sign in") == removable {
			t.Errorf("want a Remove button: %t\n%s", removable, page)
		}
	}
}
