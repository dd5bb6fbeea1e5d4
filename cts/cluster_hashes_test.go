package cts

import (
	"testing"
	"time"

	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// A member of release 0.3.0 would reject the correct password of a user with a crypt(3) hash.
func TestCryptHashWaitsForTheUpgrade(t *testing.T) {
	inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
		c.waitUntilFormed(3)
		user := identity.Identity{Realm: realm.Root, Name: "demo", Hash: "$y$j75$saltsaltsaltsalt$IdM6tV9hsIYZkwcNItyWCsVO1t/QVCQfi.yVSuLjuZ5"}
		for _, old := range []map[string]int{{"c": cryptHashProtocol - 1}, nil} {
			c.mu.Lock()
			c.oldProtocols = old
			c.mu.Unlock()
			time.Sleep(time.Second) // the cluster runs on a simulated clock
			err := c.member("a").PutIdentity(t.Context(), user, false)
			if (err == nil) != (old == nil) || err != nil && unavailableReason(err) == "" {
				t.Errorf("with old members %v: PutIdentity = %v; want an unavailable error if a member is old, else success", old, err)
			}
		}
	})
}
