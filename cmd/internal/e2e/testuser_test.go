package e2e

import (
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/crypto/bcrypt"

	"sojourn/http/wire"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/factor/phonetest"
	"sojourn/internal/users/passkey/passkeytest"
)

// testUser is what a user knows and owns. It is not safe for concurrent use.
type testUser struct {
	realm, name, password, email string
	// newPassword and newEmail are what the user enters when a journey asks for a new one.
	newPassword, newEmail string

	apps          []*totpApp
	passkey       *passkeytest.Authenticator
	phone         phonetest.Phone
	recoveryCodes []string
}

// testUserCount makes names and email addresses unique across realms.
var testUserCount atomic.Int64

// newTestUser returns a user who is not stored yet.
func newTestUser(realm, kind string) *testUser {
	name := fmt.Sprint(kind, testUserCount.Add(1))
	return &testUser{
		realm: realm, name: name, password: cheapPassword, email: name + "@example.com",
		newPassword: rand.Text(), newEmail: name + "@example.org",
	}
}

// createUser stores a user with a cheap password hash and a number of authenticator apps.
func (c *testCluster) createUser(t *testing.T, realm, kind string, apps int) *testUser {
	t.Helper()
	u := newTestUser(realm, kind)
	attributes := map[string][]string{"mail": {u.email}}
	for range apps {
		app := newTOTPApp([]byte(rand.Text()))
		profile, err := json.Marshal(factor.Device{UUID: rand.Text(), Name: "app", Generator: app.generator})
		must(t, err)
		u.apps = append(u.apps, app)
		attributes[string(factor.OATH)] = append(attributes[string(factor.OATH)], string(profile))
	}
	hash, err := bcrypt.GenerateFromPassword([]byte(u.password), bcrypt.MinCost)
	must(t, err)
	must(t, c.newOperatorClient(t).CreateUser(t.Context(), realm, wire.User{Name: u.name, Hash: wire.Password(hash), Attributes: attributes}))
	return u
}

// nextTOTPCode returns an unused code. It uses the user's apps in turn.
func (u *testUser) nextTOTPCode(t *testing.T) string {
	t.Helper()
	if len(u.apps) == 0 {
		t.Fatalf("%s is asked for a TOTP code, and has no authenticator app", u.name)
	}
	app := u.apps[0]
	u.apps = slices.Concat(u.apps[1:], u.apps[:1])
	return app.nextCode(t)
}

const (
	totpPeriod = 30 * time.Second
	// maxTOTPDrift is how many periods the server lets an app's clock run ahead.
	maxTOTPDrift = 5
)

// totpApp is an authenticator app. The server accepts each period's code once, so the app sets its
// clock ahead instead of waiting for the next period.
type totpApp struct {
	generator   factor.Generator
	last, drift int64 // in periods
}

func newTOTPApp(secret []byte) *totpApp {
	return &totpApp{generator: factor.Generator{Secret: factor.Secret(hex.EncodeToString(secret))}}
}

func (a *totpApp) nextCode(t *testing.T) string {
	t.Helper()
	const seconds = int64(totpPeriod / time.Second)
	now := time.Now().Unix() / seconds
	a.last = max(a.last+1, now+a.drift)
	if a.drift = a.last - now; a.drift > maxTOTPDrift {
		t.Fatal("the test has used up the codes of an authenticator app: give the user more apps")
	}
	return a.generator.TOTPCode(time.Unix(a.last*seconds, 0), totpPeriod)
}
