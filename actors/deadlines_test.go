package actors

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/actors/catalog"
	"sojourn/actors/catalog/catalogtest"
	"sojourn/actors/internal/shutdown"
	"sojourn/actors/journey"
	"sojourn/internal/realm"
)

// stuckDocuments blocks each read for a while and then fails it, as the store does without a lease.
type stuckDocuments struct {
	*catalogtest.Store
	stuck atomic.Int64 // how long each read blocks, as a time.Duration
}

func (d *stuckDocuments) wait(ctx context.Context) error {
	if stuck := time.Duration(d.stuck.Load()); stuck > 0 {
		shutdown.Sleep(ctx, stuck)
		return errors.New("no lease")
	}
	return nil
}

func (d *stuckDocuments) Documents(ctx context.Context, k realm.DocumentKind, r realm.Name) ([]realm.Document, error) {
	if err := d.wait(ctx); err != nil {
		return nil, err
	}
	return d.Store.Documents(ctx, k, r)
}

func (d *stuckDocuments) Document(ctx context.Context, k realm.DocumentKind, r realm.Name, id string) (realm.Document, error) {
	if err := d.wait(ctx); err != nil {
		return realm.Document{}, err
	}
	return d.Store.Document(ctx, k, r, id)
}

// TestStepsKeepTheirDeadline: a request returns by its own deadline, even if the store hangs and other requests
// for the same login wait longer.
func TestStepsKeepTheirDeadline(t *testing.T) {
	forEachStoreInBubble(t, func(t *testing.T, in storeCase) {
		m := in.newMember(t, time.Now)
		m.Close()
		docs := &stuckDocuments{Store: m.docs}
		m.open(t, time.Now, func(c *Config) {
			c.Catalog = catalog.New(docs, testTypes(), realm.DefaultDeployment(), c.Logger, time.Now)
			m.catalog = c.Catalog
		})
		defer m.Close()
		var refs []journey.Ref
		for range 20 {
			second, err := m.answer(t, m.start(t, "Steps").Ref, "demo")
			if err != nil {
				t.Fatal(err)
			}
			refs = append(refs, m.start(t, "Login").Ref, second.Ref)
		}
		docs.stuck.Store(int64(1500 * time.Millisecond))
		m.catalog.Invalidate("", "")
		var wait sync.WaitGroup
		for i, ref := range refs {
			values := []string{"demo", "secret"}[1-(i+1)%2:]
			for _, limit := range []time.Duration{100 * time.Millisecond, 2 * time.Second} {
				wait.Go(func() {
					ctx, cancel := context.WithTimeout(t.Context(), limit)
					defer cancel()
					begun := time.Now()
					_, _ = m.Resume(ctx, resumeWith(ref, values...))
					if took := time.Since(begun); took > limit {
						t.Errorf("a request with a deadline of %v took %v", limit, took)
					}
				})
			}
		}
		wait.Wait()
		docs.stuck.Store(0)
		for i, ref := range refs {
			if _, err := m.answer(t, ref, []string{"demo", "secret"}[1-(i+1)%2:]...); err != nil {
				t.Errorf("journey %d, when the store is back: %v", i, err)
			}
		}
	})
}

// TestClosedWhileTheStoreIsStuck: requests that wait for the store do not delay Close.
func TestClosedWhileTheStoreIsStuck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMember(t, time.Now)
		m.Close()
		docs := &stuckDocuments{Store: m.docs}
		m.open(t, time.Now, func(c *Config) {
			c.Catalog = catalog.New(docs, testTypes(), realm.DefaultDeployment(), c.Logger, time.Now)
			m.catalog = c.Catalog
		})
		ref := m.start(t, "Login").Ref
		docs.stuck.Store(int64(time.Hour))
		m.catalog.Invalidate("", "")
		go func() {
			_, err := m.answer(t, ref, "demo", "secret")
			wantUnavailable(t, err)
		}()
		go func() {
			_, err := m.Start(t.Context(), journey.StartRequest{Realm: realm.Root, Tree: "Login"})
			wantUnavailable(t, err)
		}()
		synctest.Wait()
		begun := time.Now()
		m.Close()
		if took := time.Since(begun); took > time.Second {
			t.Errorf("Close took %v, want at most 1s", took)
		}
	})
}
