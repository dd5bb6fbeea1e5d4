package admin_test

import (
	"context"
	"net/http"
	"strings"
	"testing"

	"sojourn/cts/record"
	"sojourn/http/api/apitest"
	"sojourn/http/client"
	"sojourn/http/service/config"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// overtakenStore lets another change commit just before the next one.
type overtakenStore struct {
	config.Store

	overtake chan func()
}

func (s overtakenStore) Commit(ctx context.Context, tx record.Transaction) (record.OperationResult, error) {
	select {
	case overtake := <-s.overtake:
		overtake()
	default:
	}
	return s.Store.Commit(ctx, tx)
}

func TestJourneyChecksHoldAtTheCommit(t *testing.T) {
	const stored = `"hostName":"a.example","password":"s3cret"`
	setUp := func(t *testing.T, other func(*apitest.Fixture, *client.Client) error) (*apitest.Fixture, *client.Client) {
		t.Helper()
		f := apitest.New(t)
		store := overtakenStore{Store: f.Docs, overtake: make(chan func(), 1)}
		f.Service.History.Store = store
		c := f.Client(t)
		mustImport(t, c, "Gate", journeyWithMail("Gate", stored), client.JourneyOptions{})
		store.overtake <- func() {
			if err := other(f, c); err != nil {
				t.Error(err)
			}
		}
		return f, c
	}
	importOther := func(attributes string) func(*apitest.Fixture, *client.Client) error {
		return func(_ *apitest.Fixture, c *client.Client) error {
			_, err := c.ImportJourney(t.Context(), "/alpha", "Other", journeyWithMail("Other", attributes), client.JourneyOptions{})
			return err
		}
	}
	wantMailNode := func(t *testing.T, f *apitest.Fixture, want string) {
		t.Helper()
		if d, err := f.Docs.Document(t.Context(), realm.KindNode, "/alpha", mailNodeID); err != nil || !strings.Contains(string(d.Body), want) {
			t.Errorf("the node is %s, %v; want it to contain %s", d.Body, err, want)
		}
	}
	t.Run("another journey starts to use a pruned node", func(t *testing.T) {
		f, c := setUp(t, importOther(stored))
		mustImport(t, c, "Gate", journeyWithMail("Gate", ""), client.JourneyOptions{Prune: true})
		wantMailNode(t, f, "s3cret")
	})
	t.Run("an omitted secret is replaced", func(t *testing.T) {
		f, c := setUp(t, importOther(`"hostName":"a.example","password":"rotated"`))
		mustImport(t, c, "Gate", journeyWithMail("Gate", `"hostName":"a.example","password":null`), client.JourneyOptions{})
		wantMailNode(t, f, "rotated")
	})
	t.Run("a disabled journey becomes the default", func(t *testing.T) {
		f, c := setUp(t, func(f *apitest.Fixture, c *client.Client) error {
			changed := *f.Realms["/alpha"]
			changed.DefaultTree = "Gate"
			f.Realms["/alpha"] = &changed
			return importOther(stored)(f, c) // replaces the guard, as a change of stored settings does
		})
		if _, err := f.Users.PutIdentity(t.Context(), identity.Identity{Realm: "/alpha", Name: "local", Status: identity.Active}.WithAdmin(true), false); err != nil {
			t.Fatal(err)
		}
		disabled := strings.Replace(string(journeyWithMail("Gate", stored)), `"entryNodeId"`, `"enabled":false,"entryNodeId"`, 1)
		_, err := c.ImportJourney(t.Context(), "/alpha", "Gate", []byte(disabled), client.JourneyOptions{KeepAccess: true})
		wantStatus(t, "disabling", err, http.StatusUnprocessableEntity, "would be disabled")
	})
}
