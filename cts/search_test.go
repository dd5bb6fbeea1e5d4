package cts

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"

	"sojourn/internal/users/identity"
)

// linkedUsers opens a store with n users, each with a value for an attribute that has no index on disk.
func linkedUsers(tb testing.TB, n int) *Store {
	s := openStore(tb, testConfig(tb, tb.TempDir()))
	var writers sync.WaitGroup
	for first := range 64 {
		writers.Go(func() {
			for i := first; i < n; i += 64 {
				who := identity.Identity{Realm: "/", Name: fmt.Sprint("user", i), Attributes: map[string][]string{
					"aliasList": {fmt.Sprint("google-", i)}, "mail": {fmt.Sprint("user", i, "@example.com")}, "givenName": {"Anna"}, "sn": {"Lee"},
				}}
				if err := putUser(tb.Context(), s, who, identity.UniqueLinks); err != nil { // a check of the link would build the index
					tb.Error(err)
					return
				}
			}
		})
	}
	writers.Wait()
	return s
}

// expiringContext is a context that expires after a given number of calls to Err.
type expiringContext struct {
	context.Context

	left *int
}

func (h expiringContext) Err() error {
	if *h.left--; *h.left < 0 {
		return context.DeadlineExceeded
	}
	return nil
}

// If one request cannot scan the whole realm in time, later requests continue the scan. Until it is complete,
// searches return ErrUnavailable instead of "not found".
func TestSearchResumesIncompleteScan(t *testing.T) {
	s := linkedUsers(t, 100)
	for tries := 1; tries < 20; tries++ {
		got, err := s.SearchIdentity(expiringContext{t.Context(), new(20)}, "/", "aliasList", "google-99")
		switch {
		case errors.Is(err, identity.ErrUnavailable):
		case err != nil || got.Name != "user99" || tries < 5:
			t.Fatalf("attempt %d returned %q, %v; want user99, after at least 4 unavailable attempts", tries, got.Name, err)
		default:
			return
		}
	}
	t.Error("the search never completed: each attempt restarts the scan")
}

func BenchmarkSearch(b *testing.B) {
	s := linkedUsers(b, 200_000)
	for _, first := range []bool{true, false} {
		b.Run(fmt.Sprint("first=", first), func(b *testing.B) {
			for i := 0; b.Loop(); i++ {
				if first {
					s.indexes.clear()
				}
				if _, err := s.SearchIdentity(b.Context(), "/", "aliasList", fmt.Sprint("google-", i%200_000)); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
