package cts

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"sojourn/internal/filter"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
	"sojourn/internal/users/userstore"
)

func requireUniqueEmail(c *Config) {
	c.UniqueEmail = func(context.Context, realm.Name) (bool, error) { return true, nil }
}

func setEmail(address string) identity.Change {
	return identity.SetAttributes{Attributes: map[string][]string{"mail": {address}}}
}

func renameUser(ctx context.Context, s *Store, from, to string) error {
	user, err := s.Identity(ctx, "/", from)
	if err == nil {
		now := time.Now()
		_, err = s.UpdateIdentity(ctx, "/", from, identity.CompareAndSet{Fingerprint: user.Fingerprint(now), At: now, Name: to})
	}
	return err
}

func TestUniqueEmailOnEveryWrite(t *testing.T) {
	c := testConfig(t, t.TempDir())
	requireUniqueEmail(&c)
	s, ctx := openStore(t, c), t.Context()
	squatter := userWith("eve", "mail", "cy@x")
	squatter.Attributes[identity.AttributeUnverifiedEmail] = []string{"cy@x"}
	putUsers(t, s, userWith("ann", "mail", "ann@x"), userWith("bob@x", "mail", "robert@x"), squatter)
	update := func(name string, change identity.Change) error {
		_, err := s.UpdateIdentity(ctx, "/", name, change)
		return err
	}
	verify := identity.SetAttributes{Attributes: map[string][]string{identity.AttributeUnverifiedEmail: nil}}
	elsewhere := userWith("cy", "mail", "ann@x")
	elsewhere.Realm = "/alpha"
	for _, step := range []struct {
		what      string
		got, want error
	}{
		{"create with a used address", s.PutIdentity(ctx, userWith("cy", "Mail", "c@x", "ANN@x"), true), identity.ErrEmailTaken},
		{"create with an address as name", s.PutIdentity(ctx, userWith("ann@x", "sn", "Lee"), true), identity.ErrEmailTaken},
		{"set a name as address", update("ann", setEmail("bob@x")), identity.ErrEmailTaken},
		{"rename to an address", renameUser(ctx, s, "ann", "robert@x"), identity.ErrEmailTaken},
		{"rename to a name", renameUser(ctx, s, "ann", "EVE"), identity.ErrNameTaken},
		{"rename to the own address", renameUser(ctx, s, "ann", "ann@x"), nil},
		{"another realm", s.PutIdentity(ctx, elsewhere, true), nil},
		{"a verified address beats an unverified one", s.PutIdentity(ctx, userWith("cy", "mail", "cy@x"), true), nil},
		{"verify a used address", update("eve", verify), identity.ErrEmailTaken},
		{"restore a duplicate", putUser(ctx, s, userWith("di", "mail", "bob@x"), identity.UniqueEmail), nil},
		{"change a user who has a duplicate", update("di", identity.CountLogin{}), nil},
		{"free an address", update("bob@x", setEmail("rob@x")), nil},
		{"use the free address", update("ann@x", setEmail("robert@x")), nil},
	} {
		if !errors.Is(step.got, step.want) {
			t.Errorf("%s: got %v, want %v", step.what, step.got, step.want)
		}
	}
	if got, err := s.DuplicateEmails(ctx, "/", 10); err != nil || !slices.Equal(got, []string{"bob@x", "cy@x"}) {
		t.Errorf("duplicates: %v, %v", got, err)
	}
}

// Creations, changes and renames compete for one address through all members.
func TestParallelClaimsHaveOneWinner(t *testing.T) {
	inCluster(t, 3, "", func(t *testing.T, c *cluster) {
		c.editConfig = requireUniqueEmail
		members := []*member{c.start("a"), c.start("b"), c.start("c")}
		c.waitUntilFormed(3)
		var users []identity.Identity
		for i := range 90 {
			users = append(users, userWith(fmt.Sprint("user", i), "sn", "Lee"))
		}
		putUsers(t, members[0].Store, users...)
		var writers sync.WaitGroup
		var won atomic.Int32
		for i, user := range users {
			writers.Go(func() {
				s, err := members[i%3].Store, error(nil)
				switch i / 3 % 3 {
				case 0:
					err = s.PutIdentity(t.Context(), userWith("new"+user.Name, "mail", "one@x"), true)
				case 1:
					_, err = s.UpdateIdentity(t.Context(), "/", user.Name, setEmail("ONE@x"))
				default:
					err = renameUser(t.Context(), s, user.Name, "One@x")
				}
				if err == nil {
					won.Add(1)
				} else if !errors.Is(err, identity.ErrEmailTaken) && !errors.Is(err, identity.ErrNameTaken) {
					t.Error(err)
				}
			})
		}
		if writers.Wait(); won.Load() != 1 {
			t.Errorf("%d writes got the email address, want 1", won.Load())
		}
	})
}

func TestRenameMovesIndexes(t *testing.T) {
	inCluster(t, 3, "", func(t *testing.T, c *cluster) {
		members := []*member{c.start("a"), c.start("b"), c.start("c")}
		c.waitUntilFormed(3)
		ann := userWith("ann", "mail", "ann@x")
		ann.Attributes["isMemberOf"] = []string{"staff"}
		putUsers(t, members[0].Store, ann)
		if err := renameUser(t.Context(), members[0].Store, "ann", "zoe"); err != nil {
			t.Fatal(err)
		}
		for _, m := range members {
			expectMembers(t, m.Store, "staff", "zoe")
			found, err := m.SearchIdentity(t.Context(), "/", "mail", "ann@x")
			if _, oldErr := m.Identity(t.Context(), "/", "ann"); err != nil || found.Name != "zoe" || !errors.Is(oldErr, identity.ErrNotFound) {
				t.Errorf("by address: %q, %v; by the old name: %v", found.Name, err, oldErr)
			}
		}
	})
}

// BenchmarkUserQueries measures the REST API's queries among 100,000 and 1,000,000 users. With -short,
// it uses a hundredth of the users.
func BenchmarkUserQueries(b *testing.B) {
	for _, total := range []int{100_000, 1_000_000} {
		if testing.Short() {
			total /= 100
		}
		b.Run(fmt.Sprint("users=", total), func(b *testing.B) {
			c := testConfig(b, b.TempDir())
			requireUniqueEmail(&c)
			s := openStore(b, c)
			for first := 0; first < total; first += 1000 {
				users := make([]identity.Identity, 1000)
				for i := range users {
					users[i] = userWith(fmt.Sprint("user", first+i), "mail", fmt.Sprint("user", first+i, "@example.com"))
					users[i].Attributes["isMemberOf"] = []string{"everyone", fmt.Sprint("team", (first+i)%(total/100))}
				}
				putUsers(b, s, users...)
			}
			query := func(name, attribute, format string, values, want int) {
				b.Run(name, func(b *testing.B) {
					for i := 0; b.Loop(); i++ {
						f := &filter.Comparison{Attribute: attribute, Op: "eq", Value: fmt.Sprintf(format, i*7919%values)}
						if found, err := userstore.Candidates(b.Context(), s, "/", f, "", 50); err != nil || len(found) != want {
							b.Fatal(len(found), err)
						}
					}
				})
			}
			query("name", "username", "user%d", total, 1)
			query("email", "mail", "user%d@example.com", total, 1)
			query("group-page-of-50", "isMemberOf", "team%d", total/100, 50)
			b.Run("group-index-build", func(b *testing.B) {
				for b.Loop() {
					s.resetUserIndexes()
					if _, err := s.GroupSizes(b.Context(), "/"); err != nil {
						b.Fatal(err)
					}
				}
			})
		})
	}
}
