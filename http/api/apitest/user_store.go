package apitest

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"

	"sojourn/cts/record"
	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
	"sojourn/internal/users/identity"
)

// documents lets userStore embed Documents without a field that hides the method of that name.
type documents = Documents

// userStore is a users.Store that reads all users for each query.
type userStore struct {
	*documents
	*Users
}

// Commit applies the documents of tx, and then its users one by one.
func (s userStore) Commit(ctx context.Context, tx record.Transaction) (result record.OperationResult, err error) {
	if len(tx.Documents) > 0 {
		result, err = s.documents.Commit(ctx, tx)
	}
	s.Users.mu.Lock()
	defer s.Users.mu.Unlock()
	for i := 0; i < len(tx.Users) && err == nil; i++ {
		var user identity.Identity
		user, err = s.write(tx.Users[i])
		result.Identity = cmp.Or(result.Identity, &user)
	}
	return result, err
}

func (s userStore) PutIdentity(ctx context.Context, user identity.Identity, createOnly bool) error {
	_, err := s.Commit(ctx, record.StoreIdentity{Identity: user, CreateOnly: createOnly}.Transaction())
	return err
}

func (s userStore) IdentitiesByEmail(ctx context.Context, r realm.Name, address, after string, limit int) ([]identity.Identity, error) {
	return s.filter(ctx, r, after, limit, func(user identity.Identity) bool {
		has, _ := user.HasEmail(address)
		return has
	})
}

func (s userStore) GroupMembers(ctx context.Context, r realm.Name, group, after string, limit int) ([]identity.Identity, error) {
	return s.filter(ctx, r, after, limit, func(user identity.Identity) bool { return user.InGroup(group) })
}

func (s userStore) filter(ctx context.Context, r realm.Name, after string, limit int, keep func(identity.Identity) bool) ([]identity.Identity, error) {
	users, err := s.Identities(ctx, r, after, math.MaxInt)
	users = slices.DeleteFunc(users, func(user identity.Identity) bool { return !keep(user) })
	return users[:min(len(users), limit)], err
}

func (s userStore) GroupSizes(ctx context.Context, r realm.Name) (map[string]int, error) {
	users, err := s.Identities(ctx, r, "", math.MaxInt)
	sizes := map[string]int{}
	for _, user := range users {
		for _, group := range user.Groups() {
			sizes[group]++
		}
	}
	return sizes, err
}

func (s userStore) GroupSize(ctx context.Context, r realm.Name, group string) (spelling string, members int, err error) {
	users, err := s.GroupMembers(ctx, r, group, "", math.MaxInt)
	return group, len(users), err
}

// clients decodes the stored OAuth clients of a realm.
func (m *Documents) clients(ctx context.Context, r realm.Name) (clients []*realm.Client, err error) {
	stored, err := m.Documents(ctx, realm.KindClient, r)
	for _, d := range stored {
		client, decodeErr := settings.DecodeStoredClient(d.ID, d.Body)
		clients, err = append(clients, client), errors.Join(err, decodeErr)
	}
	return clients, err
}
