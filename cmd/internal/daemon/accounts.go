package daemon

import (
	"context"
	"crypto/rand"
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

// realmDirectory is an LDAP directory that holds a realm's users instead of the embedded store.
type realmDirectory struct {
	*ldap.Repository

	realm   realm.Name
	servers []string
	// users adds the state that the embedded store holds for the directory's users.
	users userstore.Directory
}

// accountStore gives the REST API access to the users of all realms, in the embedded store or in
// the realm's LDAP directory. A write that the LDAP directory cannot accept fails with an error
// that names the directory. It never falls back to the embedded store, because a user stored there
// could not log in.
type accountStore struct {
	auditedStore

	directories map[realm.Name]realmDirectory // indexed by realm.Name.Key
	users       userstore.ByRealm
	editor      *account.Editor
}

// Identity returns the named user from the realm's LDAP directory, if it has one, or else from the
// embedded store.
func (a accountStore) Identity(ctx context.Context, realmName realm.Name, name string) (identity.Identity, error) {
	if d, isLDAP := a.directories[realmName.Key()]; isLDAP {
		user, err := a.users.Lookup(ctx, realmName, name)
		if errors.Is(err, identity.ErrAmbiguous) {
			err = &api.ConflictError{Reason: d.messagePrefix() + " has more than one entry with this user name, so none of them can log in"}
		}
		return user, err
	}
	return a.auditedStore.Identity(ctx, realmName, name)
}

// CodeLocks returns the time until which each of a user's one-time code authenticators is locked.
// The embedded store also holds the locks of LDAP users.
func (a accountStore) CodeLocks(ctx context.Context, realmName realm.Name, name string, now time.Time) (map[identity.Authenticator]time.Time, error) {
	return a.users.CodeLocks(ctx, realmName, name, now)
}

// Candidates returns a page of up to limit users that may match filter f, starting after the
// username after. The embedded store uses f only to choose an index, so the caller must apply the
// filter.
func (a accountStore) Candidates(ctx context.Context, realmName realm.Name, f filter.Filter, after string, limit int) ([]identity.Identity, error) {
	d, isLDAP := a.directories[realmName.Key()]
	if !isLDAP {
		return userstore.Candidates(ctx, a.normalizingStore, realmName, f, after, limit)
	}
	if name := d.UnreadAttribute(f); name != "" {
		return nil, api.BadRequest(d.messagePrefix() + " can be filtered only by uid, inetUserStatus, " + strings.Join(d.Attributes(), ", ") + ", not by " + api.Shorten(name))
	}
	found, err := d.Users(ctx, realmName, f, after, limit)
	if errors.Is(err, ldap.ErrTooMany) {
		return nil, api.Error{Status: http.StatusForbidden, Message: d.messagePrefix() +
			" returned more entries than its size limit for bindDN allows: raise the limit, or narrow the query with a filter"}
	}
	for i := 0; i < len(found) && err == nil; i++ {
		found[i], err = d.users.AddLocalState(ctx, realmName, found[i])
	}
	return found, err
}

// FindIdentities returns a page of the users who have a name or an email address that starts with text.
// An LDAP directory compares the start of each attribute that is read from it, by its own rules.
func (a accountStore) FindIdentities(ctx context.Context, realmName realm.Name, text, after string, limit int) (page identity.SearchPage, err error) {
	d, isLDAP := a.directories[realmName.Key()]
	if !isLDAP {
		return a.auditedStore.FindIdentities(ctx, realmName, text, after, limit)
	}
	var anyName filter.AnyOf
	for _, attribute := range append(identity.SearchAttributes(), "uid") {
		if starts := (&filter.Comparison{Attribute: attribute, Op: "sw", Value: text}); d.UnreadAttribute(starts) == "" {
			anyName = append(anyName, starts)
		}
	}
	page.Users, err = a.Candidates(ctx, realmName, anyName, after, limit+1)
	if len(page.Users) > limit {
		page.Users, page.Next = page.Users[:limit], page.Users[limit-1].Name
	}
	return page, err
}

// DuplicateEmails returns email addresses that several users of a realm share. It returns none for a
// realm whose users are in LDAP.
func (a accountStore) DuplicateEmails(ctx context.Context, realmName realm.Name, limit int) ([]string, error) {
	if _, isLDAP := a.directories[realmName.Key()]; isLDAP {
		return nil, nil
	}
	return a.auditedStore.DuplicateEmails(ctx, realmName, limit)
}

// Search returns the user in a realm whose attribute has the given value.
func (a accountStore) Search(ctx context.Context, realmName realm.Name, attribute, value string) (identity.Identity, error) {
	return a.users.Search(ctx, realmName, attribute, value)
}

// Commit creates, replaces or deletes a user in the embedded store. It fails for realms whose users are
// in LDAP.
func (a accountStore) Commit(ctx context.Context, w account.Write) (_ identity.Identity, err error) {
	parts := w.All()
	for i := range parts {
		if parts[i], err = a.prepareWrite(ctx, parts[i]); err != nil {
			return identity.Identity{}, err
		}
	}
	parts[0].With = parts[1:]
	return a.auditedStore.Commit(ctx, parts[0])
}

func (a accountStore) prepareWrite(ctx context.Context, w account.Write) (_ account.Write, err error) {
	if w.User == nil {
		return w, nil
	}
	switch d, isLDAP := a.directories[w.User.Realm.Key()]; {
	case isLDAP && w.User.IsDeletion():
		return w, d.readOnlyError("delete users in the LDAP directory")
	case isLDAP:
		return w, d.readOnlyError("add and replace users in the LDAP directory")
	case w.User.Record != nil:
		if w, err = a.prepareRecord(ctx, w); err != nil {
			return w, err
		}
	}
	if w.Before.Name == "" {
		return w, nil
	}
	// A later user of this name must not inherit a lockout for wrong one-time codes.
	return w, a.users.Default.UnlockCodes(ctx, w.User.Realm, w.User.Name)
}

// prepareRecord returns w with an ID for its new account, and with the password hash to store.
func (a accountStore) prepareRecord(ctx context.Context, w account.Write) (_ account.Write, err error) {
	user := *w.User
	if user.Record.AccountID() == "" {
		user.Exempt |= identity.UniqueID
	}
	if w.After, err = user.Record.WithNewID(rand.Reader, a.now()); err != nil {
		return w, err
	}
	w.After.Hash, w.After.ImportedHash, err = a.prepareImportedHash(ctx, w.After.Hash)
	user.Record = new(w.After)
	w.User = &user
	return w, err
}

// Apply makes an edit that the REST API requested to a user's account, and returns the updated
// user. If the edit supplies an outdated or foreign password hash, Apply wraps it in a stronger
// hash unless keepImported is set. If the edit sets the status to Active, Apply also clears any
// lockout caused by wrong one-time codes.
func (a accountStore) Apply(ctx context.Context, realmName realm.Name, name string, edit account.Edit, actor account.Actor) (_ identity.Identity, err error) {
	if edit.Change.Hash, edit.Change.Imported, err = a.prepareImportedHash(ctx, edit.Change.Hash); err != nil {
		return identity.Identity{}, err
	}
	if edit.Change.Status == identity.Active {
		if err := a.users.UnlockCodes(ctx, realmName, name); err != nil {
			return identity.Identity{}, err
		}
	}
	after, err := a.editor.Apply(ctx, realmName, name, edit, actor)
	if d, isLDAP := a.directories[realmName.Key()]; isLDAP && edit.Current == nil {
		return after, d.explainWriteError(err, edit)
	}
	return after, toAPIError(err)
}

// RevokeAll revokes all sessions and tokens of a user, by delegating to account.Editor.
func (a accountStore) RevokeAll(ctx context.Context, realmName realm.Name, name string, actor account.Actor) error {
	return a.editor.RevokeAll(ctx, realmName, name, actor)
}

// messagePrefix returns the start of an error message that names the realm and its LDAP servers.
// The caller completes the sentence.
func (d realmDirectory) messagePrefix() string {
	return fmt.Sprintf("Realm %s stores its users in the LDAP directory %s, which", d.realm, strings.Join(d.servers, ", "))
}

func (d realmDirectory) readOnlyError(remedy string) error {
	return &api.ConflictError{Reason: d.messagePrefix() + " does not accept this change from Sojourn: " + remedy}
}

// explainWriteError turns an LDAP directory's rejection of an edit into an API error that lists the
// attributes for which Sojourn needs write access. It returns other errors unchanged.
func (d realmDirectory) explainWriteError(err error, edit account.Edit) error {
	if refusal, ok := errors.AsType[*ldap.RefusalError](err); ok {
		return d.readOnlyError(refusal.Remedy)
	}
	if !errors.Is(err, identity.ErrReadOnly) && !errors.Is(err, identity.ErrInvalidValue) {
		return err
	}
	var attributes []string
	parts := edit.Change.Changes()
	if edit.Password != "" {
		parts = append(parts, identity.SetPassword{})
	}
	for _, part := range parts {
		switch part := part.(type) {
		case identity.SetStatus:
			attributes = append(attributes, "the account status attribute (inetUserStatus, nsAccountLock, pwdAccountLockedTime or userAccountControl)")
		case identity.SetPassword:
			attributes = append(attributes, "userPassword")
		case identity.SetAttributes:
			for name := range part.Attributes {
				attributes = append(attributes, name)
			}
		}
	}
	slices.Sort(attributes)
	return d.readOnlyError("make the change in the LDAP directory, or allow Sojourn to write " + strings.Join(attributes, ", ") +
		` by listing them under "writable" in the realm's "ldap" configuration and granting bindDN write access`)
}
