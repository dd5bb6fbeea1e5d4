package apitest

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"math"
	"slices"
	"time"

	groupsapi "sojourn/http/api/groups"
	"sojourn/http/service/groups"
	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
	"sojourn/internal/users/identity"
)

// groupsConfig returns the configuration of the groups API module on the fixture's users and documents.
func (f *Fixture) groupsConfig() groupsapi.Config {
	store := groupStore{f.Docs, f.Users}
	return groupsapi.Config{
		Groups: &groups.Service{
			Store: store, Commit: store.commit, Rand: rand.Reader, Now: func() time.Time { return f.Now },
			CheckRealm: func(realm.Name) error { return nil },
		},
		User: f.Users.Identity, Clients: store.clients,
	}
}

// documents lets groupStore embed Documents without a field that hides the method of that name.
type documents = Documents

// groupStore is a groups.Store that reads all users for each query.
type groupStore struct {
	*documents
	*Users
}

func (s groupStore) ScanDocuments(ctx context.Context, kind realm.DocumentKind, r realm.Name, from string, visit func(realm.Document) bool) error {
	stored, err := s.Documents(ctx, kind, r)
	for _, d := range stored {
		if d.ID >= from && !visit(d) {
			break
		}
	}
	return err
}

// commit applies the writes of c one by one. The fixture records no history of groups.
func (s groupStore) commit(ctx context.Context, c groups.Change) (rev string, err error) {
	if c.Check != nil {
		if err := c.Check(ctx); err != nil {
			return "", err
		}
	}
	for _, w := range c.Groups {
		var stored realm.Document
		switch {
		case w.Delete:
			stored, err = s.DeleteDocument(ctx, w.Kind, w.Realm, w.ID, w.Precondition)
		case !w.CheckOnly:
			stored, _, err = s.PutDocument(ctx, w.Document, w.Precondition)
		}
		if err != nil {
			return "", err
		}
		rev = cmp.Or(rev, stored.Rev)
	}
	for _, w := range c.Members {
		if _, err := s.Users.Commit(ctx, w); err != nil {
			return "", err
		}
	}
	return rev, nil
}

func (s groupStore) GroupMembers(ctx context.Context, r realm.Name, group, after string, limit int) ([]identity.Identity, error) {
	users, err := s.Identities(ctx, r, after, math.MaxInt)
	users = slices.DeleteFunc(users, func(user identity.Identity) bool { return !user.InGroup(group) })
	return users[:min(len(users), limit)], err
}

func (s groupStore) GroupSizes(ctx context.Context, r realm.Name) (map[string]int, error) {
	users, err := s.Identities(ctx, r, "", math.MaxInt)
	sizes := map[string]int{}
	for _, user := range users {
		for _, group := range user.Groups() {
			sizes[group]++
		}
	}
	return sizes, err
}

func (s groupStore) GroupSize(ctx context.Context, r realm.Name, group string) (spelling string, members int, err error) {
	users, err := s.GroupMembers(ctx, r, group, "", math.MaxInt)
	return group, len(users), err
}

// clients decodes the stored OAuth clients of a realm.
func (s groupStore) clients(ctx context.Context, r realm.Name) (clients []*realm.Client, err error) {
	stored, err := s.Documents(ctx, realm.KindClient, r)
	for _, d := range stored {
		client, decodeErr := settings.DecodeStoredClient(d.ID, d.Body)
		clients, err = append(clients, client), errors.Join(err, decodeErr)
	}
	return clients, err
}
