package ldap

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/go-ldap/ldap/v3"

	"sojourn/internal/users/identity"
)

// unreadableValue replaces the values of an authenticator attribute that the service account may
// not read.
const unreadableValue = identity.UnreadableValue

const (
	// absenceBatchSize limits how many LDAP entries are covered by one search that tests whether a
	// missing attribute is really absent or only hidden by an ACL. It keeps the results below
	// servers' size limits.
	absenceBatchSize = 100
	// warningInterval is the minimum time between log warnings about unreadable attributes.
	warningInterval = time.Minute
	// noAttributes requests entries without any attribute (RFC 4511, section 4.5.1.8).
	noAttributes = "1.1"
)

// markUnreadable finds the second-factor attributes that an ACL hides in entries, and sets them to
// unreadableValue, so that logins fail instead of skipping the second factor. A search result omits
// a hidden attribute just like an absent one. But a filter on a hidden attribute evaluates to
// Undefined, so (!(attribute=*)) matches only where the attribute really is absent. A filter on an
// attribute that the schema lacks is Undefined too, so only defined attributes are checked. This
// costs one search if the schema defines any. The result is not cached, because ACLs can differ
// from entry to entry.
func (d *Repository) markUnreadable(ctx context.Context, c *conn, entries []entry) error {
	schema, err := d.loadSchema(ctx, c)
	if err != nil {
		return err
	}
	byMissing := map[string][]entry{}
	for _, e := range entries {
		missing := slices.DeleteFunc(slices.Clone(schema.defined), func(name string) bool { return len(e.user.Attributes[name]) > 0 })
		if len(missing) > 0 {
			key := strings.Join(missing, " ")
			byMissing[key] = append(byMissing[key], e)
		}
	}
	for key, group := range byMissing {
		for batch := range slices.Chunk(group, absenceBatchSize) {
			if err := d.markBatch(ctx, c, batch, strings.Fields(key)); err != nil {
				return err
			}
		}
	}
	return nil
}

// markBatch checks whether the attributes in missing, which a search did not return for a batch of
// entries, are absent or hidden by an ACL. It sets the hidden ones to unreadableValue. It first
// checks all attributes in one search, and checks them one by one only if some may be hidden.
func (d *Repository) markBatch(ctx context.Context, c *conn, batch []entry, missing []string) error {
	suspects, err := d.findUnconfirmed(ctx, c, batch, missing)
	if err != nil || len(suspects) == 0 {
		return err
	}
	for _, attribute := range missing {
		hidden, err := d.findUnconfirmed(ctx, c, suspects, []string{attribute})
		if err != nil {
			return err
		}
		for _, e := range hidden {
			e.user.Attributes[attribute] = []string{unreadableValue}
		}
	}
	d.warnUnreadable(suspects[0])
	return nil
}

// findUnconfirmed returns the entries in which an ACL may be hiding one of the attributes. It
// searches for the entries that have none of the attributes, and returns those that the search does
// not find.
func (d *Repository) findUnconfirmed(ctx context.Context, c *conn, entries []entry, attributes []string) ([]entry, error) {
	var filter strings.Builder
	filter.WriteString("(&" + d.config.Filter + "(|")
	for _, e := range entries {
		filter.WriteString(equalityFilter(d.config.NameAttribute, e.user.Name))
	}
	filter.WriteString(")")
	for _, attribute := range attributes {
		filter.WriteString("(!(" + attribute + "=*))")
	}
	filter.WriteString(")")
	confirmed, err := d.searchEntries(ctx, c, d.config.BaseDN, d.config.searchScope(), 0, filter.String(), noAttributes)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(slices.Clone(entries), func(e entry) bool {
		return slices.ContainsFunc(confirmed, func(raw *ldap.Entry) bool { return raw.DN == e.dn })
	}), nil
}

// imitateVerification sends a dummy version of the search that checks a real user for attributes
// hidden by an ACL. A login with an unknown name then takes as many round trips as one with a wrong
// password.
func (d *Repository) imitateVerification(ctx context.Context) error {
	return d.servicePool.doWithRetry(ctx, func(c *conn) error {
		schema, err := d.loadSchema(ctx, c)
		if err != nil || len(schema.defined) == 0 {
			return err
		}
		var decoy entry
		decoy.user.Name = "decoy"
		_, err = d.findUnconfirmed(ctx, c, []entry{decoy}, schema.defined)
		return err
	})
}

// unreadableAttributes returns the attributes that markUnreadable has marked in the entry.
func (e entry) unreadableAttributes() []string {
	return slices.DeleteFunc(authenticatorAttributes(), func(name string) bool {
		return !slices.Contains(e.user.Attributes[name], unreadableValue)
	})
}

// warnUnreadable logs which of an entry's second-factor attributes the service account cannot read,
// at most once per warningInterval.
func (d *Repository) warnUnreadable(e entry) {
	attributes := e.unreadableAttributes()
	now, last := time.Now().UnixNano(), d.lastWarning.Load()
	if len(attributes) == 0 || now-last < int64(warningInterval) || !d.lastWarning.CompareAndSwap(last, now) {
		return
	}
	d.config.Log.Warn("cannot read a user's authenticators from the LDAP directory, so logins that depend on them fail: "+
		"grant bindDN read access to the attributes, or list them in ignoredAttributes if no user has them",
		"realm", e.user.Realm, "user", e.user.Name, "attributes", strings.Join(attributes, ","), "bindDn", d.config.BindDN)
}
