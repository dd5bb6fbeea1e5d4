package userstore

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"sojourn/internal/realm"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

// Update applies a change to an LDAP user. Counters, unverified email addresses and revocation times
// are written to the embedded store. A change that sets the revocation times must contain nothing else.
// Second factors and identity provider links are written to the embedded store unless the LDAP
// directory accepts them. Everything else is written to the LDAP directory.
func (d Directory) Update(ctx context.Context, r realm.Name, name string, c identity.Change) (identity.Identity, error) {
	var err error
	switch change := c.(type) {
	case identity.SetAttributes:
		if len(change.Attributes[identity.AttributeRevocation]) > 0 {
			return d.revoke(ctx, r, name, identity.Identity{Attributes: change.Attributes}.Revocation())
		}
		err = retryConflicts(func() error {
			return d.edit(ctx, r, name, identity.CompareAndSet{Attributes: change.Attributes}, false)
		})
	case identity.CompareAndSet:
		err = d.edit(ctx, r, name, change, true)
	default:
		return d.updateOther(ctx, r, name, c)
	}
	if err != nil {
		return identity.Identity{}, err
	}
	return d.Lookup(ctx, r, name)
}

// updateOther applies a change that sets no attributes.
func (d Directory) updateOther(ctx context.Context, r realm.Name, name string, c identity.Change) (identity.Identity, error) {
	if isLocalCounter(c) {
		return d.count(ctx, r, name, c)
	}
	entry, err := d.LDAP.Update(ctx, r, name, c)
	if err != nil {
		return identity.Identity{}, err
	}
	return d.AddLocalState(ctx, r, entry)
}

// isLocalCounter reports whether a change concerns a counter of a journey node, for which LDAP has
// no attribute.
func isLocalCounter(c identity.Change) bool {
	switch change := c.(type) {
	case identity.Once:
		return isLocalCounter(change.Change)
	case identity.CountLogin, identity.CountRetry, identity.SetRetries:
		return true
	default:
		return false
	}
}

// count applies a change of a login or retry counter to the LDAP user's local record.
func (d Directory) count(ctx context.Context, r realm.Name, name string, c identity.Change) (identity.Identity, error) {
	s, err := d.lookupState(ctx, r, name)
	if err != nil {
		return identity.Identity{}, err
	}
	if !s.hasID() {
		return identity.Identity{}, errNoStableID
	}
	if s.record.Name == "" {
		if _, err := d.writeRecord(ctx, s, nil); err != nil && !errors.Is(err, realm.ErrConflict) {
			return identity.Identity{}, err
		}
	}
	if s.record, err = d.Local.users.UpdateIdentity(ctx, identity.DirectoryRecords(r), s.entry.AccountID(), c); err != nil {
		return identity.Identity{}, err
	}
	return d.combine(s), nil
}

// Reasons why a value cannot be stored in an LDAP user's local record.
var (
	errNoStableID = fmt.Errorf("%w: the LDAP entry shows no stable ID: let bindDN read entryUUID or objectGUID", identity.ErrReadOnly)
	errUnreadable = fmt.Errorf("%w: the current values cannot be read: grant bindDN read access to the attribute", identity.ErrReadOnly)
)

// edit makes one attempt to store a change of an LDAP user's attributes. If conditional is true, it
// returns realm.ErrConflict unless the user still matches the change's fingerprint.
func (d Directory) edit(ctx context.Context, r realm.Name, name string, change identity.CompareAndSet, conditional bool) error {
	s, err := d.lookupState(ctx, r, name)
	if err != nil {
		return err
	}
	user := d.combine(s)
	if conditional && !change.Matches(user) {
		return realm.ErrConflict
	}
	if addresses, ok := change.Attributes[identity.AttributeUnverifiedEmail]; ok {
		if s.record, err = d.storeUnverifiedEmail(ctx, s, addresses); err != nil {
			return err
		}
	}
	writeEntry := func(attributes map[string][]string) error {
		var c identity.Change = identity.SetAttributes{Attributes: attributes}
		if conditional {
			change.Fingerprint, change.Attributes = s.entry.Fingerprint(change.At), attributes
			c = change
		}
		_, err := d.LDAP.Update(ctx, r, s.entry.Name, c)
		return err
	}
	wanted, others := splitAttributes(user, change.Attributes)
	if !s.lostRecord && !hasOverlay(s.record, wanted) {
		all := maps.Clone(others)
		maps.Copy(all, wanted)
		if err := writeEntry(all); len(wanted) == 0 || !errors.Is(err, identity.ErrReadOnly) && !errors.Is(err, identity.ErrInvalidValue) {
			return err
		}
	}
	attributes, err := d.planOverlays(s, wanted)
	if err == nil && (len(others) > 0 || change.Status != "" || change.Hash != "") {
		err = writeEntry(others)
	}
	if err != nil || len(wanted) == 0 {
		return err
	}
	return d.storeOverlays(ctx, s, attributes)
}

// splitAttributes divides the attributes of a change into two maps. overlaid has the attributes that
// can be stored locally (overlayAttributes) and whose values change. others has the attributes that
// only the LDAP directory can store.
func splitAttributes(user identity.Identity, attributes map[string][]string) (overlaid, others map[string][]string) {
	overlaid, others = map[string][]string{}, map[string][]string{}
	for attribute, values := range attributes {
		switch name := overlayName(attribute); {
		case attribute == identity.AttributeUnverifiedEmail:
		case name == "":
			others[attribute] = values
		case !slices.Equal(values, user.Attributes[name]):
			overlaid[name] = values
		}
	}
	return overlaid, others
}

// hasOverlay reports whether an LDAP user's local record overrides any of the attributes. Writing such
// an attribute to the LDAP directory would leave the local override outdated.
func hasOverlay(record identity.Identity, attributes map[string][]string) bool {
	for name := range attributes {
		if !readOverlay(record, name).isEmpty() {
			return true
		}
	}
	return false
}

// planOverlays returns the attributes to write to an LDAP user's local record so that the user has the
// values in wanted. The error wraps identity.ErrReadOnly if those values must not be stored locally.
func (d Directory) planOverlays(s directoryState, wanted map[string][]string) (map[string][]string, error) {
	attributes := map[string][]string{}
	for name, values := range wanted {
		current, inEntry := readOverlay(s.record, name), s.entry.Attributes[name]
		if err := checkOverlay(s, name); err != nil {
			if d.Log != nil {
				d.Log.Warn("cannot store a second factor or link of an LDAP user", "realm", s.realm, "user", s.entry.Name, "attribute", name, "err", err)
			}
			return nil, fmt.Errorf("attribute %q: %w", name, err)
		}
		current.update(inEntry, values).addTo(attributes, name)
	}
	return attributes, nil
}

// checkOverlay returns an error if an LDAP user's attribute, such as a list of MFA devices, must not be
// overridden in the embedded store.
func checkOverlay(s directoryState, attribute string) error {
	switch {
	case !s.hasID():
		return errNoStableID
	case slices.Contains(s.entry.Attributes[attribute], identity.UnreadableValue):
		return errUnreadable
	}
	return nil
}

// storeOverlays writes the result of planOverlays to the LDAP user's local record. It also updates the
// data that is needed to find the user by MFA device or by identity provider link.
func (d Directory) storeOverlays(ctx context.Context, s directoryState, attributes map[string][]string) error {
	next := s
	next.record = identity.Apply(s.record, identity.SetAttributes{Attributes: attributes})
	for _, link := range next.record.Links() {
		if !slices.Contains(s.record.Links(), link) {
			if err := d.releaseLink(ctx, s.realm, link); err != nil {
				return err
			}
		}
	}
	// Sojourn does not learn of a rename in time, so it notes the current name for every device.
	attributes[factor.AttributeFormerNames] = factor.FormerNames(d.combine(next))
	_, err := d.writeRecord(ctx, s, attributes)
	return err
}

// storeUnverifiedEmail stores a user's list of unverified email addresses, for which LDAP schemas have
// no attribute. It returns the LDAP user's local record.
func (d Directory) storeUnverifiedEmail(ctx context.Context, s directoryState, addresses []string) (identity.Identity, error) {
	attributes := map[string][]string{identity.AttributeUnverifiedEmail: addresses}
	if s.hasID() {
		return d.writeRecord(ctx, s, attributes)
	}
	_, err := d.Local.updateAuxiliary(ctx, ldapUserKey(s.realm, s.entry.Name), identity.SetAttributes{Attributes: attributes})
	return s.record, err
}
