package apitest

import (
	"context"
	"crypto/rand"
	"errors"
	"math"
	"slices"
	"time"

	"sojourn/actors/account"
	"sojourn/cts/record"
	"sojourn/cts/token"
	groupsapi "sojourn/http/api/groups"
	"sojourn/http/service/config"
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
			Store: store, Rand: rand.Reader, Now: func() time.Time { return f.Now },
			CheckRealm: func(realm.Name) error { return nil },
			Config:     func(account.Actor) *config.Service { return f.Service },
			Describe:   func(context.Context, groups.Change) []realm.DocumentWrite { return nil },
			PrepareJob: func(realm.Name, string) (token.Put, error) { return token.Put{}, nil },
			OnChange:   func(groups.Change) {},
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

// Commit applies the documents of tx, and then its users one by one.
func (s groupStore) Commit(ctx context.Context, tx record.Transaction) (record.OperationResult, error) {
	result, err := s.documents.Commit(ctx, tx)
	for _, w := range tx.Users {
		if err == nil {
			_, err = s.Users.Commit(ctx, account.Write{User: &w})
		}
	}
	return result, err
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
