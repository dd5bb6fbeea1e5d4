package daemon

import (
	"encoding/base32"
	"encoding/hex"
	"regexp"
	"testing"
	"time"

	"sojourn/internal/realm"
	"sojourn/internal/testenv"
	"sojourn/internal/users/factor"
)

// find returns the first group of a regular expression in the page.
func (b *formBrowser) find(pattern string) string {
	b.s.t.Helper()
	match := regexp.MustCompile(pattern).FindStringSubmatch(b.page)
	if match == nil {
		b.s.t.Fatalf("the page does not match %s:\n%s", pattern, b.page)
	}
	return match[1]
}

// enterAppCode submits the current code for the secret of a QR code.
func (b *formBrowser) enterAppCode(scanned string) *formBrowser {
	b.s.t.Helper()
	secret, err := base32.StdEncoding.WithPadding(base32.NoPadding).DecodeString(scanned)
	if err != nil {
		b.s.t.Fatal(err)
	}
	code := factor.Generator{Secret: factor.Secret(hex.EncodeToString(secret))}.TOTPCode(time.Now(), 30*time.Second)
	return b.submit("IDToken1", "IDToken1", code, "IDToken2", "0")
}

func TestInvitationSurvivesReloadsAtAnyMember(t *testing.T) {
	testenv.SkipUnlessSlow(t, "starts three members on real sockets")
	t.Parallel()
	members := startThreeServers(t)
	s := members[0]
	s.set(realm.DocumentSojourn, `{"mfa":{"mode":"always"},"signIn":{"passkey":"journeys"}}`)
	s.addInvitee("ivy")
	link := s.requireOK(s.invite("ivy", `{"goto":"`+applicationAt+`","returnLink":true}`)).field(t, "link")
	b := s.visit(link)
	reload := func(pattern string) string {
		t.Helper()
		shown := b.find(pattern)
		for _, b.s = range members {
			b.open(link).want(shown)
		}
		return shown
	}

	reload(`(Create a passkey)`)
	b.submit("Create a passkey", "IDToken2", "1")
	reload(`(challenge&#34;:&#34;.{20})`)
	b.submit("webAuthnOutcome", "IDToken3", "unsupported").submit("Choose a password", "IDToken2", "0")
	reload(`(new-password)`)
	b.open(link+"&arg=restart").submit("Choose a password", "IDToken2", "0").want("arg=restart").choosePassword()
	secret := reload(`secret=(\w+)`)
	for name, value := range b.cookies {
		if len(value) > 2048 { // browsers drop cookies of 4 KiB, and names and translations can be much longer
			t.Errorf("the cookie %s has %d bytes", name, len(value))
		}
	}
	b.submit("IDToken1", "IDToken1", "000000", "IDToken2", "0").want(secret)
	reload(`secret=(\w+)`)
	s.visit(link).want(deadInvitation)
	b.enterAppCode(secret)
	reload(`(?s)class="codes"(.{60})`)
	s.visit(link).want(deadInvitation)
	b.submit("authId").want(applicationAt)
	b.open(link).want(deadInvitation)
}
