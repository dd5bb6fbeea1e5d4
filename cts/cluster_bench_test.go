package cts

import (
	"testing"
	"time"

	"sojourn/cts/session"
	"sojourn/internal/users/identity"
)

// BenchmarkCluster measures sequential writes to three members that share one process and one disk. The in-memory
// network opens a connection for each call.
func BenchmarkCluster(b *testing.B) {
	c := newCluster(b, 0, 3, "abc")
	defer c.closeAll()
	c.waitUntilFormed(3)
	name, leader := c.leader()
	follower := c.member(c.others(name)[0])
	if err := leader.PutIdentity(b.Context(), identity.Identity{Realm: "/", Name: "u"}, true); err != nil {
		b.Fatal(err)
	}
	n := uint64(0)
	create := func(m *member) (session.ID, error) {
		n++
		made, err := m.Create(b.Context(), session.CreateRequest{Session: sampleSession(n, time.Now())})
		return made.Session.ID, err
	}
	for who, m := range map[string]*member{"leader": leader, "follower": follower} {
		for what, op := range map[string]func() error{
			"create": func() error {
				_, err := create(m)
				return err
			},
			"create and delete": func() error {
				id, err := create(m)
				if err == nil {
					_, _, err = m.Delete(b.Context(), session.Logout, id)
				}
				return err
			},
			"update identity": func() error {
				_, err := m.UpdateIdentity(b.Context(), "/", "u", identity.CountLogin{})
				return err
			},
		} {
			b.Run(what+" at the "+who, func(b *testing.B) {
				for b.Loop() {
					if err := op(); err != nil {
						b.Fatal(err)
					}
				}
			})
		}
	}
}
