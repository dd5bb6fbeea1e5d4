// Package users adds, invites and finds users and changes their roles through the REST API, for the
// command line and the console.
package users

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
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

// JoinGroups adds a user to the named groups, and creates those that do not exist. It returns all names as the
// server spells them.
func JoinGroups(ctx context.Context, c *client.Client, realmPath, username string, names []string) (joined []string, created []wire.Group, err error) {
	created, err = reportNewGroups(ctx, c, realmPath, names, func(spellings []string) error {
		joined = spellings
		return c.ChangeUserGroups(ctx, realmPath, username, nil, spellings)
	})
	return joined, created, err
}

// Add creates a user who is a member of the named groups from the start, together with the groups that do
// not exist, which it returns.
func Add(ctx context.Context, c *client.Client, realmPath string, user wire.User, groups []string) (created []wire.Group, err error) {
	return reportNewGroups(ctx, c, realmPath, groups, func(spellings []string) error {
		return c.CreateUserWithGroups(ctx, realmPath, withGroups(user, spellings))
	})
}

func withGroups(user wire.User, groups []string) wire.User {
	profile := identity.Identity{Attributes: user.Attributes}
	for _, name := range groups {
		profile = profile.JoinGroup(name)
	}
	user.Attributes = profile.Attributes
	return user
}

// reportNewGroups calls join with the names of groups as the server spells them, and returns those groups
// that did not exist before.
func reportNewGroups(ctx context.Context, c *client.Client, realmPath string, names []string, join func(spellings []string) error) (created []wire.Group, _ error) {
	var spellings []string
	for _, name := range names {
		if slices.ContainsFunc(spellings, func(known string) bool { return strings.EqualFold(known, name) }) {
			continue
		}
		g, err := c.GroupWithoutMembers(ctx, realmPath, name)
		if client.IsStatus(err, http.StatusNotFound) {
			g.Name = name
			created = append(created, g)
			err = identity.CheckGroupName(name)
		}
		if err != nil {
			return nil, fmt.Errorf("add group %s to realm %s: %w", name, realmPath, err)
		}
		spellings = append(spellings, g.Name)
	}
	if err := join(spellings); err != nil {
		return nil, err
	}
	for i := range created {
		if g, err := c.GroupWithoutMembers(ctx, realmPath, created[i].Name); err == nil { // for its role
			created[i] = g
		}
	}
	return created, nil
}

// ErrOtherEmail means that a name belongs to a user with another email address.
var ErrOtherEmail = errors.New("the user exists and does not have this email address")

// InviteByEmail invites a user, whom it creates if necessary, and reports whether it did. It returns
// ErrOtherEmail unless an existing user has the same first email address, so that a name collision
// does not invite the wrong person. Unlike Invite, it also works with release 0.4.0, which needs two requests.
func InviteByEmail(
	ctx context.Context, c *client.Client, realmPath string, user wire.User, options wire.InvitationRequest,
) (invitation wire.Invitation, added bool, err error) {
	existing, err := c.User(ctx, realmPath, user.Name)
	switch {
	case client.IsStatus(err, http.StatusNotFound):
		user.Status = string(identity.Active)
		if invitation, err = c.InviteNewUser(ctx, realmPath, user, options); !client.IsStatus(err, http.StatusNotImplemented) {
			return invitation, err == nil, err
		}
		err = c.CreateUser(ctx, realmPath, user)
		added = err == nil
	case err == nil && !hasSameEmail(existing, user):
		err = ErrOtherEmail
	}
	if err == nil {
		invitation, err = c.InviteUser(ctx, realmPath, user.Name, options)
	}
	return invitation, added, err
}

// ErrNotInvitable means that a name belongs to a user who is disabled, can already sign in, or lacks one of
// the invitation's groups.
var ErrNotInvitable = errors.New("the user exists and cannot be invited")

// Invite is like Add for a user without a password, and also invites the user. It can be repeated, because it
// accepts an existing user who has the same email address and groups, and can still be invited.
func Invite(
	ctx context.Context, c *client.Client, realmPath string, user wire.User, groups []string, options wire.InvitationRequest,
) (invitation wire.Invitation, created []wire.Group, err error) {
	existing, err := c.UserWithAccount(ctx, realmPath, user.Name)
	isNewGroup := func(name string) bool { return !identity.Identity{Attributes: existing.Attributes}.InGroup(name) }
	switch {
	case client.IsStatus(err, http.StatusNotFound):
		created, err = reportNewGroups(ctx, c, realmPath, groups, func(spellings []string) (err error) {
			invitation, err = c.InviteNewUser(ctx, realmPath, withGroups(user, spellings), options)
			return err
		})
	case err != nil:
	case !hasSameEmail(existing, user):
		err = ErrOtherEmail
	case existing.Account == nil || !existing.Account.Invitable || slices.ContainsFunc(groups, isNewGroup):
		err = ErrNotInvitable
	default:
		invitation, err = c.InviteUser(ctx, realmPath, existing.Name, options)
	}
	return invitation, created, err
}

// ChangeGroups removes a user from some groups and adds the user to others. It creates and returns those
// that do not exist.
func ChangeGroups(ctx context.Context, c *client.Client, realmPath, username string, leave, join []string) (created []wire.Group, err error) {
	return reportNewGroups(ctx, c, realmPath, join, func(spellings []string) error {
		return c.ChangeUserGroups(ctx, realmPath, username, leave, spellings)
	})
}

// hasSameEmail reports whether both users have the same first email address.
func hasSameEmail(a, b wire.User) bool {
	return firstEmail(a) != "" && strings.EqualFold(firstEmail(a), firstEmail(b))
}

func firstEmail(user wire.User) string {
	return identity.Identity{Attributes: user.Attributes}.FirstValue(identity.AttributeEmail)
}
