package cts

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"sojourn/cts/session"
	"sojourn/internal/realm"
)

func TestNewClusterFromADataDirectory(t *testing.T) {
	for name, isCopy := range map[string]bool{"copy": true, "survivor": false} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
				c.waitUntilFormed(3)
				old := c.member("a")
				sess, index := login(t, old, 1)
				for _, kind := range []realm.DocumentKind{realm.KindKeys, realm.KindRealmKeys, realm.KindACME, realm.KindMailServer, realm.KindPublicURL, realm.KindLDAPDirectory, realm.KindScript} {
					if _, _, err := old.PutDocument(t.Context(), realm.Document{Kind: kind, Realm: realm.Root, ID: "x", Body: []byte("{}")}, realm.Precondition{}); err != nil {
						t.Fatal(err)
					}
				}
				n := NewCluster{From: *old.config, To: testConfig(t, filepath.Join(c.dir, "new")), IsCopy: isCopy}
				n.To.Boottime = old.config.Boottime
				if err := n.Create(t.Context()); err == nil {
					t.Error("the directory of a running member was accepted")
				}
				for _, name := range c.names() {
					c.kill(name)
				}
				interrupted, cancel := context.WithCancel(t.Context())
				n.To.BeforeLogFlush = cancel
				err := n.Create(interrupted)
				if _, statErr := os.Stat(n.To.Dir); err == nil || statErr == nil {
					t.Errorf("an interrupted call returned %v, and its directory %v", err, statErr)
				}
				if err := n.Create(t.Context()); err != nil {
					t.Fatal(err)
				}
				if err := n.Create(t.Context()); err == nil {
					t.Error("an existing directory was overwritten")
				}

				m := c.start("new")
				c.waitUntilFormed(1)
				time.Sleep(time.Second)
				if m.ID() == old.ID() || m.network.clusterID() == old.network.clusterID() {
					t.Error("the new cluster has the old store ID or cluster ID")
				}
				if _, err := m.Document(t.Context(), realm.KindScript, realm.Root, "x"); err != nil {
					t.Error(err)
				}
				if _, err := m.Document(t.Context(), realm.KindRealmKeys, realm.Root, "x"); errors.Is(err, realm.ErrNoDocument) != isCopy {
					t.Errorf("reading a realm's keys returned %v", err)
				}
				for _, kind := range []realm.DocumentKind{realm.KindKeys, realm.KindACME, realm.KindMailServer, realm.KindPublicURL, realm.KindLDAPDirectory} {
					if _, err := m.Document(t.Context(), kind, realm.Root, "x"); errors.Is(err, realm.ErrNoDocument) != isCopy {
						t.Errorf("read the document of the kind %s: %v", kind, err)
					}
				}
				if _, err := m.Session(t.Context(), sess.ID, index); errors.Is(err, session.ErrNotFound) != isCopy {
					t.Errorf("read the session: %v", err)
				}
				c.start("d")
				c.waitUntilFormed(2)
			})
		})
	}
}
