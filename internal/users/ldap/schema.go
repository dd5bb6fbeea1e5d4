package ldap

import (
	"context"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/go-ldap/ldap/v3"
)

// schemaTTL is how long a schemaInfo or a domain is cached.
const schemaTTL = 5 * time.Minute

// schemaInfo records which authenticator attributes a server's schema defines.
type schemaInfo struct {
	// known is false if the server does not reveal which attributes it defines.
	known bool
	// defined lists those LDAP attributes for storing users' second factors that exist in the
	// server's schema. It omits the attributes that the operator has chosen to ignore
	// (Config.IgnoredAttributes).
	defined []string
	expires time.Time
}

// loadSchema returns which second-factor attributes the LDAP server's schema defines. It queries
// the server only if the cached result has expired.
func (d *Repository) loadSchema(ctx context.Context, c *conn) (schemaInfo, error) {
	if cached := d.schema.Load(); cached != nil && time.Now().Before(cached.expires) {
		return *cached, nil
	}
	candidates := slices.DeleteFunc(authenticatorAttributes(), func(name string) bool { return !d.config.exposesAttribute(name) })
	if len(candidates) == 0 {
		return schemaInfo{known: true}, nil
	}
	info, err := d.readSubschema(ctx, c, candidates)
	if err == nil && !info.known {
		info, err = d.probeSchema(ctx, c, candidates)
	}
	if err != nil {
		return schemaInfo{}, err
	}
	info.expires = time.Now().Add(schemaTTL)
	d.schema.Store(&info)
	return info, nil
}

// definitionNames matches the names in an attribute type description (RFC 4512, section 4.1.2).
var definitionNames = regexp.MustCompile(`\bNAME\s+('[^']*'|\([^)]*\))`)

// readSubschema reads the server's published schema to find out which of the candidate attributes
// it defines.
func (d *Repository) readSubschema(ctx context.Context, c *conn, candidates []string) (schemaInfo, error) {
	location, err := d.readValues(ctx, c, "", anyEntryFilter, "subschemaSubentry")
	if err != nil || len(location) == 0 {
		return schemaInfo{}, err
	}
	definitions, err := d.readValues(ctx, c, location[0], "(objectClass=subschema)", "attributeTypes")
	if err != nil {
		return schemaInfo{}, err
	}
	var names []string
	for _, definition := range definitions {
		if match := definitionNames.FindStringSubmatch(definition); match != nil {
			names = append(names, strings.FieldsFunc(match[1], func(r rune) bool { return strings.ContainsRune("()' ", r) })...)
		}
	}
	defined := slices.DeleteFunc(slices.Clone(candidates), func(name string) bool { return !containsFold(names, name) })
	return schemaInfo{known: len(names) > 0, defined: defined}, nil
}

// readValues returns the values of one attribute of one entry, or none if the server refuses.
func (d *Repository) readValues(ctx context.Context, c *conn, dn, filter, attribute string) ([]string, error) {
	e, err := d.readEntry(ctx, c, dn, filter, attribute)
	if err != nil {
		return nil, err
	}
	return e.GetEqualFoldAttributeValues(attribute), nil
}

// readEntry returns one entry. The result has no attributes if the entry does not exist or match,
// or if the server refuses.
func (d *Repository) readEntry(ctx context.Context, c *conn, dn, filter string, attributes ...string) (*ldap.Entry, error) {
	entries, err := d.searchEntries(ctx, c, dn, ldap.ScopeBaseObject, 0, filter, attributes...)
	if isTransient(err) {
		return nil, err
	}
	if len(entries) == 0 {
		return &ldap.Entry{DN: dn}, nil
	}
	return entries[0], nil
}

// undefinedAttribute is a name that no schema defines.
const undefinedAttribute = "sojournUndefinedAttribute"

// probeSchema finds out which of the candidate attributes are defined on a server whose ACL hides
// the schema. OpenLDAP rejects a Compare of an unknown attribute with undefinedAttributeType before
// it checks any ACL. Other servers may respond the same for all attributes, so we first check that
// the server rejects a made-up name.
func (d *Repository) probeSchema(ctx context.Context, c *conn, candidates []string) (schemaInfo, error) {
	if undefined, err := d.isUndefined(ctx, c, undefinedAttribute); err != nil || !undefined {
		return schemaInfo{}, err
	}
	info := schemaInfo{known: true}
	for _, name := range candidates {
		undefined, err := d.isUndefined(ctx, c, name)
		if err != nil {
			return schemaInfo{}, err
		}
		if !undefined {
			info.defined = append(info.defined, name)
		}
	}
	return info, nil
}

// isUndefined reports whether the server rejects a Compare on the attribute with
// undefinedAttributeType.
func (d *Repository) isUndefined(ctx context.Context, c *conn, attribute string) (bool, error) {
	err := c.do(ctx, d.config.Timeout, func() error {
		_, err := c.Compare(d.config.BaseDN, attribute, "x")
		return err
	})
	if isTransient(err) {
		return false, err
	}
	return ldap.IsErrorWithCode(err, ldap.LDAPResultUndefinedAttributeType), nil
}

// isTransient reports whether an LDAP operation failed for a temporary reason. Such a failure says
// nothing about the schema and must not be cached as "no such attribute".
func isTransient(err error) bool {
	return err != nil && (!isServerResult(err) ||
		ldap.IsErrorAnyOf(err, ldap.LDAPResultBusy, ldap.LDAPResultUnavailable, ldap.LDAPResultTimeLimitExceeded, ldap.LDAPResultOther))
}
