package nodes

import (
	"encoding/hex"
	"fmt"
	"time"

	"sojourn/actors/node"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

// A user who has scanned a QR code may lose the login before entering a code: a phone reloads the page on
// return from the app, or installing the app takes longer than the login may. The next login must then show the
// same secret. So the browser retains a random seed, from which the server derives the secret of each account.
// The cookie reveals nothing without the server's key, and nothing is stored for an abandoned enrollment.
const (
	appSeedCookie   = "sojourn-app-seed"
	appSeedLifetime = 30 * time.Minute
)

// secretFor returns the secret for a new authenticator app of user. It is the same in the same browser until an
// app is stored. An account that does not exist yet gets a random one, because anyone could ask for its secret.
func (n oathRegistration) secretFor(c *node.Context, user identity.Identity) ([]byte, error) {
	seed, err := n.randomSecret(c)
	if err != nil || user.Name == "" {
		return seed, err
	}
	for _, value := range c.Request.Cookies(appSeedCookie) {
		if retained, err := hex.DecodeString(value); err == nil && len(retained) == len(seed) {
			seed = retained
		}
	}
	setAppSeed(c, seed, appSeedLifetime)
	owner := []string{string(c.Realm), user.Name, user.AccountID()}
	owner = append(owner, user.Revocation().Values()...)    // a seed that a thief has planted is useless after a reset
	for _, app := range factor.Devices(user, factor.OATH) { // or else an old seed would reveal the secret of a stored app
		owner = append(owner, app.UUID)
	}
	return node.Do(c, node.DeriveSecret{Seed: seed, Owner: fmt.Sprintf("%q", owner)}), nil
}

func (n oathRegistration) randomSecret(c *node.Context) ([]byte, error) {
	return randomBytes(c, (n.secretLength+1)/2, "a secret")
}

// forgetAppSeed deletes the browser's seed, so that an app that replaces a removed one gets another secret.
func forgetAppSeed(c *node.Context) { setAppSeed(c, nil, -1) }

func setAppSeed(c *node.Context, seed []byte, maxAge time.Duration) {
	c.Ending.SetCookie(node.Cookie{Name: appSeedCookie, Value: hex.EncodeToString(seed), MaxAge: maxAge, Secure: c.Settings.Deployment.Cookies.Secure, HTTPOnly: true})
}
