package daemon

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"sojourn/actors/account"
	"sojourn/http/api"
	"sojourn/internal/filter"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
	"sojourn/internal/users/ldap"
	"sojourn/internal/users/userstore"
)

// directory holds the users of a realm, in place of the store.
type directory struct {
	*ldap.Repository

	realm   realm.Name
	servers []string
}

// accounts are the users of all realms as the API knows them, each where those stand who log
// in. What a directory does not take is refused with its name: a user in the store would be
// of no use there.
type accounts struct {
	audited

	directories map[realm.Name]directory // by the realm's key
	users       userstore.ByRealm
	editor      *account.Editor
}

func (a accounts) Identity(ctx context.Context, in realm.Name, name string) (identity.Identity, error) {
	if d, elsewhere := a.directories[in.Key()]; elsewhere {
		who, err := a.users.Lookup(ctx, in, name)
		if errors.Is(err, identity.ErrAmbiguous) {
			err = &api.ConflictError{Reason: d.named() + " has more than one entry with this user name, so none of them can log in"}
		}
		return who, err
	}
	return a.audited.Identity(ctx, in, name)
}

// CodeLocks implements users.Store. The embedded store also holds the locks of LDAP users.
func (a accounts) CodeLocks(ctx context.Context, in realm.Name, name string, now time.Time) (map[identity.Authenticator]time.Time, error) {
	return a.users.Default.CodeLocks(ctx, in, name, now)
}

// Candidates implements users.Store.
func (a accounts) Candidates(ctx context.Context, in realm.Name, f filter.Filter, after string, limit int) ([]identity.Identity, error) {
	d, elsewhere := a.directories[in.Key()]
	if !elsewhere {
		return a.Identities(ctx, in, after, limit)
	}
	if name := d.UnreadAttribute(f); name != "" {
		return nil, api.BadRequest(d.named() + " can be filtered only by uid, inetUserStatus, " + strings.Join(d.Attributes(), ", ") + ", not by " + api.Shorten(name))
	}
	found, err := d.Users(ctx, in, f, after, limit)
	if errors.Is(err, ldap.ErrTooMany) {
		return nil, api.Error{Status: http.StatusForbidden, Message: d.named() +
			" returned more entries than its size limit for bindDN allows: raise the limit, or narrow the query with a filter"}
	}
	return found, err
}

// Search implements users.Store.
func (a accounts) Search(ctx context.Context, in realm.Name, attribute, value string) (identity.Identity, error) {
	return a.users.Search(ctx, in, attribute, value)
}

func (a accounts) PutIdentity(ctx context.Context, who identity.Identity, createOnly bool) (bool, error) {
	if d, elsewhere := a.directories[who.Realm.Key()]; elsewhere {
		return false, d.refusal("add and replace users in the LDAP directory")
	}
	return a.audited.PutIdentity(ctx, who, createOnly)
}

func (a accounts) DeleteIdentity(ctx context.Context, in realm.Name, name string) error {
	if d, elsewhere := a.directories[in.Key()]; elsewhere {
		return d.refusal("delete users in the LDAP directory")
	}
	if err := a.users.Default.UnlockCodes(ctx, in, name); err != nil { // a later user of this name must not inherit a lock
		return err
	}
	return a.audited.DeleteIdentity(ctx, in, name)
}

// Apply implements users.Editor. It adds to account.Editor what only administrators do: it strengthens
// an imported hash, and the status Active also unlocks the user's one-time codes.
func (a accounts) Apply(ctx context.Context, in realm.Name, name string, edit account.Edit, by account.Actor) (_ identity.Identity, err error) {
	if edit.Change.Hash, edit.Change.Imported, err = a.imported(ctx, edit.Change.Hash); err != nil {
		return identity.Identity{}, err
	}
	if edit.Change.Status == identity.Active {
		if err := a.users.Default.UnlockCodes(ctx, in, name); err != nil {
			return identity.Identity{}, err
		}
	}
	after, err := a.editor.Apply(ctx, in, name, edit, by)
	if d, elsewhere := a.directories[in.Key()]; elsewhere && edit.Current == nil {
		return after, d.explained(err, edit)
	}
	return after, explained(err)
}

// RevokeAll implements users.Editor.
func (a accounts) RevokeAll(ctx context.Context, in realm.Name, name string, by account.Actor) error {
	return a.editor.RevokeAll(ctx, in, name, by)
}

func (d directory) named() string {
	return fmt.Sprintf("Realm %s stores its users in the LDAP directory %s, which", d.realm, strings.Join(d.servers, ", "))
}

func (d directory) refusal(remedy string) error {
	return &api.ConflictError{Reason: d.named() + " does not accept this change from Sojourn: " + remedy}
}

// explained says what would help where the directory does not take a change.
func (d directory) explained(err error, edit account.Edit) error {
	if !errors.Is(err, identity.ErrReadOnly) && !errors.Is(err, identity.ErrInvalidValue) {
		return err
	}
	var wanted []string
	parts := edit.Change.Changes()
	if edit.Password != "" {
		parts = append(parts, identity.SetPassword{})
	}
	for _, part := range parts {
		switch part := part.(type) {
		case identity.SetStatus:
			wanted = append(wanted, "the account status attribute (inetUserStatus, nsAccountLock, pwdAccountLockedTime or userAccountControl)")
		case identity.SetPassword:
			wanted = append(wanted, "userPassword")
		case identity.SetAttributes:
			for name := range part.Attributes {
				wanted = append(wanted, name)
			}
		}
	}
	slices.Sort(wanted)
	return d.refusal("make the change in the LDAP directory, or allow Sojourn to write " + strings.Join(wanted, ", ") +
		` by listing them under "writable" in the realm's "ldap" configuration and granting bindDN write access`)
}
