package cts

import (
	"testing"

	"sojourn/internal/realm"
)

// Follower runs a test on a follower in a cluster of three. Only that follower calls onDocument when a document changes.
func Follower(t *testing.T, change func(*Config), onDocument func(realm.DocumentKind, realm.Name), test func(*testing.T, *Store)) {
	t.Helper()
	inCluster(t, 3, "", func(t *testing.T, all *cluster) {
		var follower string
		all.editConfig = func(config *Config) {
			change(config)
			name := config.Name
			config.OnDocument = func(kind realm.DocumentKind, r realm.Name) {
				if name == follower {
					onDocument(kind, r)
				}
			}
		}
		for _, name := range []string{"a", "b", "c"} {
			all.start(name)
		}
		all.waitUntilFormed(3)
		name, _ := all.leader()
		follower = all.others(name)[0]
		test(t, all.member(follower).Store)
	})
}
