// Package users creates, updates, renames, deletes and imports users, in the embedded store or in a realm's LDAP
// directory. Its callers check roles, and account.Actor authorizes each change of an existing account.
package users

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"

	"sojourn/actors/account"
	"sojourn/http/service"
	"sojourn/internal/filter"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
	"sojourn/internal/users/ldap"
	"sojourn/internal/users/password"
	"sojourn/internal/users/userstore"
)

// Directory is an LDAP directory that holds a realm's users instead of the embedded store.
type Directory struct {
	*ldap.Repository

	Realm   realm.Name
	Servers []string
	// Overlay adds the state that the embedded store holds for the directory's users.
	Overlay userstore.Directory
}

// Service gives access to the users of all realms. A write that an LDAP directory cannot accept fails with an error
// that names the directory. It never falls back to the embedded store, because a user stored there could not log in.
type Service struct {
	Store  Store
	Writer account.Store
	Editor *account.Editor
	Users  userstore.ByRealm
	// FindDirectory returns the LDAP directory that a realm has at the moment.
	FindDirectory func(realm.Name) (_ Directory, found bool)
	// Hash hashes a new password, and Hashing wraps imported hashes in a stronger one, unless KeepImported is set.
	Hash         func(context.Context, identity.Secret) (identity.Hash, error)
	Hashing      *userstore.HashPool
	KeepImported bool
	Fingerprints FingerprintKey
}

// Identity returns the named user from the realm's LDAP directory, if it has one, or else from the
// embedded store.
func (s *Service) Identity(ctx context.Context, realmName realm.Name, name string) (identity.Identity, error) {
	if d, isLDAP := s.FindDirectory(realmName); isLDAP {
		user, err := s.Users.Lookup(ctx, realmName, name)
		if errors.Is(err, identity.ErrAmbiguous) {
			err = &service.ConflictError{Reason: d.MessagePrefix() + " has more than one entry with this user name, so none of them can log in"}
		}
		return user, err
	}
	return s.Store.Identity(ctx, realmName, name)
}

// Candidates returns a page of up to limit users that may match filter f, starting after the
// username after. The embedded store uses f only to choose an index, so the caller must apply the
// filter.
func (s *Service) Candidates(ctx context.Context, realmName realm.Name, f filter.Filter, after string, limit int) ([]identity.Identity, error) {
	d, isLDAP := s.FindDirectory(realmName)
	if !isLDAP {
		return userstore.Candidates(ctx, s.Store, realmName, f, after, limit)
	}
	if name := d.UnreadAttribute(f); name != "" {
		return nil, service.Invalid("", "%s can be filtered only by uid, inetUserStatus, %s, not by %.100s", d.MessagePrefix(), strings.Join(d.Attributes(), ", "), name)
	}
	found, err := d.Users(ctx, realmName, f, after, limit)
	if errors.Is(err, ldap.ErrTooMany) {
		return nil, &service.ForbiddenError{Reason: d.MessagePrefix() +
			" returned more entries than its size limit for bindDN allows: raise the limit, or narrow the query with a filter"}
	}
	for i := 0; i < len(found) && err == nil; i++ {
		found[i], err = d.Overlay.AddLocalState(ctx, realmName, found[i])
	}
	return found, err
}

// FindIdentities returns a page of the users who have a name or an email address that starts with text.
// An LDAP directory compares the start of each attribute that is read from it, by its own rules.
func (s *Service) FindIdentities(ctx context.Context, realmName realm.Name, text, after string, limit int) (page identity.SearchPage, err error) {
	d, isLDAP := s.FindDirectory(realmName)
	if !isLDAP {
		return s.Store.FindIdentities(ctx, realmName, text, after, limit)
	}
	var anyName filter.AnyOf
	for _, attribute := range append(identity.SearchAttributes(), "uid") {
		if starts := (&filter.Comparison{Attribute: attribute, Op: "sw", Value: text}); d.UnreadAttribute(starts) == "" {
			anyName = append(anyName, starts)
		}
	}
	page.Users, err = s.Candidates(ctx, realmName, anyName, after, limit+1)
	if len(page.Users) > limit {
		page.Users, page.Next = page.Users[:limit], page.Users[limit-1].Name
	}
	return page, err
}

// DuplicateEmails returns email addresses that several users of a realm share. It returns none for a
// realm whose users are in LDAP.
func (s *Service) DuplicateEmails(ctx context.Context, realmName realm.Name, limit int) ([]string, error) {
	if _, isLDAP := s.FindDirectory(realmName); isLDAP {
		return nil, nil
	}
	return s.Store.DuplicateEmails(ctx, realmName, limit)
}

// commit creates, replaces or deletes a user, and gives a new one an ID. It fails for realms whose users are in LDAP.
func (s *Service) commit(ctx context.Context, w account.Write) (err error) {
	if w.User == nil {
		_, err = s.Writer.Commit(ctx, w)
		return err
	}
	switch d, isLDAP := s.FindDirectory(w.User.Realm); {
	case isLDAP && w.User.IsDeletion():
		err = d.readOnlyError("delete users in the LDAP directory")
	case isLDAP:
		err = d.readOnlyError("add and replace users in the LDAP directory")
	case w.User.Record != nil:
		w, err = s.prepareRecord(ctx, w)
	}
	if err == nil && w.Before.Name != "" { // a later user of this name must not inherit a lockout for wrong one-time codes
		err = s.Users.UnlockCodes(ctx, w.User.Realm, w.User.Name)
	}
	if err == nil {
		_, err = s.Writer.Commit(ctx, w)
	}
	return err
}

// prepareRecord returns w with an ID for its new account, and with the password hash to store.
func (s *Service) prepareRecord(ctx context.Context, w account.Write) (_ account.Write, err error) {
	user := *w.User
	if user.Record.AccountID() == "" {
		user.Exempt |= identity.UniqueID
	}
	if w.After, err = user.Record.WithNewID(rand.Reader, s.Editor.Now()); err != nil {
		return w, err
	}
	w.After.Hash, w.After.ImportedHash, err = s.prepareImportedHash(ctx, w.After.Hash)
	user.Record = new(w.After)
	w.User = &user
	return w, err
}

// Apply makes an edit to a user's account, and returns the updated
// user. If the edit supplies an outdated or foreign password hash, Apply wraps it in a stronger
// hash unless KeepImported is set. If the edit sets the status to Active, Apply also clears any
// lockout caused by wrong one-time codes.
func (s *Service) Apply(ctx context.Context, realmName realm.Name, name string, edit account.Edit, actor account.Actor) (_ identity.Identity, err error) {
	if edit.Change.Hash, edit.Change.Imported, err = s.prepareImportedHash(ctx, edit.Change.Hash); err != nil {
		return identity.Identity{}, err
	}
	if edit.Change.Status == identity.Active {
		if err := s.Users.UnlockCodes(ctx, realmName, name); err != nil {
			return identity.Identity{}, err
		}
	}
	after, err := s.Editor.Apply(ctx, realmName, name, edit, actor)
	if d, isLDAP := s.FindDirectory(realmName); isLDAP && edit.Current == nil {
		return after, d.explainWriteError(err, edit)
	}
	return after, explainLimit(err)
}

// MessagePrefix returns the start of an error message that names the realm and its LDAP servers.
// The caller completes the sentence.
func (d Directory) MessagePrefix() string {
	return fmt.Sprintf("Realm %s stores its users in the LDAP directory %s, which", d.Realm, strings.Join(d.Servers, ", "))
}

func (d Directory) readOnlyError(remedy string) error {
	return &service.ConflictError{Reason: d.MessagePrefix() + " does not accept this change from Sojourn: " + remedy}
}

// explainWriteError turns an LDAP directory's rejection of an edit into an error that lists the
// attributes for which Sojourn needs write access. It returns other errors unchanged.
func (d Directory) explainWriteError(err error, edit account.Edit) error {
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

// prepareImportedHash returns the password hash to store for a hash that a caller supplied. An
// up-to-date hash is returned unchanged. A hash with outdated parameters or from another system is
// hashed again with the current parameters, unless KeepImported is set, and is returned with a
// fingerprint of the original.
func (s *Service) prepareImportedHash(ctx context.Context, hash identity.Hash) (identity.Hash, identity.Digest, error) {
	if !password.NeedsRehash(hash, s.Hashing.Params()) {
		return hash, identity.Digest{}, nil
	}
	fingerprint := s.Fingerprints.Fingerprint(hash)
	if s.KeepImported {
		return hash, fingerprint, nil
	}
	wrapped, err := s.Hashing.Wrap(ctx, hash)
	return wrapped, fingerprint, err
}

// FingerprintKey is the HMAC key for fingerprints of imported password hashes. A fingerprint
// identifies the original hash after it has been wrapped or replaced.
type FingerprintKey []byte

// Fingerprint returns the truncated HMAC-SHA256 of an imported password hash.
func (k FingerprintKey) Fingerprint(hash identity.Hash) identity.Digest {
	mac := hmac.New(sha256.New, k)
	mac.Write([]byte("imported\x00" + string(hash)))
	return identity.Digest(mac.Sum(nil)[:len(identity.Digest{})])
}
