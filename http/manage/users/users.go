// Package users adds, invites and finds users and changes their roles through the REST API, for the
// command line and the console.
package users

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"sojourn/http/client"
	"sojourn/http/wire"
	"sojourn/internal/mail"
	"sojourn/internal/users/identity"
)

// ParseEmail returns an email address without surrounding spaces and invisible characters, or an error
// if it is malformed.
func ParseEmail(address string) (string, error) {
	address = strings.TrimSpace(identity.StripInvisible(address))
	if _, err := mail.NormalizeAddress(address); err != nil {
		return "", fmt.Errorf("%q is not an email address: use the form bob@example.com", address)
	}
	return address, nil
}

// EnsureGroups creates the named groups that do not exist, and returns all names as the server spells
// them. It returns the groups that it has created even if it fails.
func EnsureGroups(ctx context.Context, c *client.Client, realmPath string, names []string) (spellings []string, created []wire.Group, err error) {
	for _, name := range names {
		g, isNew, err := c.PutGroup(ctx, realmPath, name, wire.GroupFields{})
		if err != nil {
			return nil, created, fmt.Errorf("add group %s to realm %s: %w", name, realmPath, err)
		}
		if isNew {
			created = append(created, g)
		}
		spellings = append(spellings, g.Name)
	}
	return spellings, created, nil
}

// Add creates a user who is a member of the named groups from the start. It creates the groups that do
// not exist, and returns them even if it fails.
func Add(ctx context.Context, c *client.Client, realmPath string, user wire.User, groups []string) (created []wire.Group, err error) {
	if groups, created, err = EnsureGroups(ctx, c, realmPath, groups); err != nil {
		return created, err
	}
	profile := identity.Identity{Attributes: user.Attributes}
	for _, name := range groups {
		profile = profile.JoinGroup(name)
	}
	user.Attributes = profile.Attributes
	return created, c.CreateUser(ctx, realmPath, user)
}

// ErrOtherEmail means that a name belongs to a user with another email address.
var ErrOtherEmail = errors.New("the user exists and does not have this email address")

// EnsureInvitee creates a user unless the user exists, and reports whether it did. It returns
// ErrOtherEmail unless the existing user has the same first email address, so that a name collision
// does not invite the wrong person.
func EnsureInvitee(ctx context.Context, c *client.Client, realmPath string, user wire.User) (added bool, err error) {
	existing, err := c.User(ctx, realmPath, user.Name)
	if client.IsStatus(err, http.StatusNotFound) {
		user.Status = string(identity.Active)
		err = c.CreateUser(ctx, realmPath, user)
		return err == nil, err
	}
	if err == nil && !hasSameEmail(existing, user) {
		return false, ErrOtherEmail
	}
	return false, err
}

// ErrNotInvitable means that a name belongs to a user who is disabled or can already sign in.
var ErrNotInvitable = errors.New("the user exists and cannot be invited")

// AddInvitee is like Add for a user without a password. It can be repeated, because it accepts an existing
// user who has the same email address and can still be invited.
func AddInvitee(ctx context.Context, c *client.Client, realmPath string, user wire.User, groups []string) (created []wire.Group, err error) {
	existing, err := c.UserWithAccount(ctx, realmPath, user.Name)
	switch {
	case client.IsStatus(err, http.StatusNotFound):
		return Add(ctx, c, realmPath, user, groups)
	case err != nil:
		return nil, err
	case !hasSameEmail(existing, user):
		return nil, ErrOtherEmail
	case existing.Account == nil || !existing.Account.Invitable:
		return nil, ErrNotInvitable
	}
	return JoinGroups(ctx, c, realmPath, existing.Name, groups)
}

// JoinGroups adds an existing user to the named groups. It creates the groups that do not exist, and
// returns them even if it fails.
func JoinGroups(ctx context.Context, c *client.Client, realmPath, username string, groups []string) (created []wire.Group, err error) {
	groups, created, err = EnsureGroups(ctx, c, realmPath, groups)
	for i := 0; i < len(groups) && err == nil; i++ {
		err = c.AddGroupMember(ctx, realmPath, groups[i], username)
	}
	return created, err
}

// hasSameEmail reports whether both users have the same first email address.
func hasSameEmail(a, b wire.User) bool {
	return firstEmail(a) != "" && strings.EqualFold(firstEmail(a), firstEmail(b))
}

func firstEmail(user wire.User) string {
	return identity.Identity{Attributes: user.Attributes}.FirstValue(identity.AttributeEmail)
}
