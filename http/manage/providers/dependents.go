package providers

import (
	"context"
	"fmt"
	"slices"

	"sojourn/http/client"
	"sojourn/http/wire"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// MaxExaminedUsers limits the search for linked accounts, because no index lists them by identity provider.
const MaxExaminedUsers = 2000

// LinkedUsers lists the users whose accounts are linked to an identity provider.
type LinkedUsers struct {
	Names []string
	// Partial is true if the realm has more than MaxExaminedUsers users, so that Names may be incomplete.
	Partial bool
}

// FindLinkedUsers returns the users who can sign in with the identity provider of the given name.
func FindLinkedUsers(ctx context.Context, c *client.Client, realmPath, name string) (linked LinkedUsers, err error) {
	all, err := List(ctx, c, realmPath)
	if err != nil {
		return linked, err
	}
	examined := 0
	for user, err := range c.Users(ctx, realmPath) {
		if err != nil {
			return linked, fmt.Errorf("list the users of realm %s: %w", realmPath, err)
		}
		if examined++; examined > MaxExaminedUsers {
			linked.Partial = true
			break
		}
		if isLinked(user, all, name) {
			linked.Names = append(linked.Names, user.Name)
		}
	}
	return linked, nil
}

// IsUserLinked reports whether one user can sign in with the identity provider of the given name.
func IsUserLinked(ctx context.Context, c *client.Client, realmPath, name, username string) (bool, error) {
	all, err := List(ctx, c, realmPath)
	if err != nil {
		return false, err
	}
	user, err := c.User(ctx, realmPath, username)
	return isLinked(user, all, name), err
}

// isLinked needs all identity providers, because the name of one can be a prefix of another's.
func isLinked(user wire.User, all []Provider, name string) bool {
	var providers realm.IdentityProviders
	for _, p := range all {
		providers = append(providers, p.IdentityProvider)
	}
	return slices.ContainsFunc(identity.Identity{Attributes: user.Attributes}.Links(), func(link string) bool {
		owner := providers.FindByLink(link)
		return owner != nil && owner.Name == name
	})
}

// FindJourneys returns the names of the realm's journeys that sign users in at an identity provider.
func FindJourneys(ctx context.Context, c *client.Client, realmPath string) (names []string, err error) {
	index, err := c.JourneyIndex(ctx, realmPath, client.JourneyIndexQuery{})
	if err != nil {
		return nil, fmt.Errorf("list the journeys of realm %s: %w", realmPath, err)
	}
	for _, journey := range index.Journeys {
		if journey.UsesProviders {
			names = append(names, journey.Name)
		}
	}
	return names, nil
}
