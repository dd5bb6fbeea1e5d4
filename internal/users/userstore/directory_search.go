package userstore

import (
	"context"
	"errors"
	"slices"
	"strings"

	"sojourn/internal/realm"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

// Search finds the single LDAP user whose attribute has the value, and adds the state from the embedded
// store. A search by identity provider link, or by the username that an MFA device has stored, also
// covers the local records of LDAP users.
func (d Directory) Search(ctx context.Context, r realm.Name, attribute, value string) (identity.Identity, error) {
	switch {
	case attribute == factor.AttributeFormerNames:
		return d.searchRecords(ctx, r, attribute, value)
	case identity.IsLinkAttribute(attribute):
		return d.searchLink(ctx, r, attribute, value)
	}
	return d.searchEntries(ctx, r, attribute, value)
}

func (d Directory) searchEntries(ctx context.Context, r realm.Name, attribute, value string) (identity.Identity, error) {
	entry, err := d.LDAP.Search(ctx, r, attribute, value)
	if err != nil {
		return identity.Identity{}, err
	}
	return d.AddLocalState(ctx, r, entry)
}

// searchRecords returns the LDAP user whose local record has the attribute value. It returns
// identity.ErrNotFound if the user's LDAP entry no longer exists.
func (d Directory) searchRecords(ctx context.Context, r realm.Name, attribute, value string) (identity.Identity, error) {
	record, err := d.Local.users.SearchIdentity(ctx, identity.DirectoryRecords(r), attribute, value)
	if err != nil {
		return identity.Identity{}, err
	}
	return d.searchEntries(ctx, r, identity.AttributeID, record.Name)
}

// searchLink returns the single user who has the given identity provider link, in the LDAP entry or in
// the user's local record.
func (d Directory) searchLink(ctx context.Context, r realm.Name, attribute, link string) (identity.Identity, error) {
	var found identity.Identity
	for _, search := range []func(context.Context, realm.Name, string, string) (identity.Identity, error){d.searchEntries, d.searchRecords} {
		user, err := search(ctx, r, attribute, link)
		switch {
		case err != nil && !errors.Is(err, identity.ErrNotFound):
			return identity.Identity{}, err
		case !slices.ContainsFunc(user.Values(attribute), func(other string) bool { return strings.EqualFold(other, link) }): // the entry's link may be hidden
		case found.Name != "" && found.Name != user.Name:
			return identity.Identity{}, identity.ErrAmbiguous
		default:
			found = user
		}
	}
	if found.Name == "" {
		return found, identity.ErrNotFound
	}
	return found, nil
}

// releaseLink removes an identity provider link from the local record of a deleted LDAP entry, so that
// searches are not ambiguous once another user has that link.
func (d Directory) releaseLink(ctx context.Context, r realm.Name, link string) error {
	records := identity.DirectoryRecords(r)
	for _, attribute := range identity.LinkAttributes() {
		record, err := d.Local.users.SearchIdentity(ctx, records, attribute, link)
		if isMissing(err) {
			continue
		}
		if err == nil {
			_, err = d.LDAP.Search(ctx, r, identity.AttributeID, record.Name)
		}
		if errors.Is(err, identity.ErrNotFound) {
			others := slices.DeleteFunc(slices.Clone(record.Attributes[attribute]), func(other string) bool { return strings.EqualFold(other, link) })
			_, err = d.Local.users.UpdateIdentity(ctx, records, record.Name, identity.SetAttributes{Attributes: map[string][]string{attribute: others}})
		}
		if err != nil {
			return err
		}
	}
	return nil
}
