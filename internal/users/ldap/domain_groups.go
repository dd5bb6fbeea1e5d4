package ldap

import (
	"context"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"github.com/go-ldap/ldap/v3"
)

const (
	// securityGroupFilter matches security groups. Windows grants no membership through a distribution
	// group, which its own users can often edit.
	securityGroupFilter = "(groupType:1.2.840.113556.1.4.803:=2147483648)"
	// inChainRule is the matching rule that follows links transitively (LDAP_MATCHING_RULE_IN_CHAIN).
	inChainRule = "1.2.840.113556.1.4.1941"
	// groupBatchSize is the number of groups in one search. It is below servers' size limits.
	groupBatchSize = 200
)

// readTokenGroups returns the distinguished names of all security groups that Windows gives a user,
// including nested groups and the primary group. Every user has a primary group, so the result is
// empty only if the service account cannot read tokenGroups.
func (g *groupResolver) readTokenGroups(ctx context.Context, userDN string) ([]string, error) {
	user, err := g.readEntry(ctx, g.conn, userDN, anyEntryFilter, "tokenGroups") // computed only in a search for one entry
	if err == nil {
		err = g.completeRanges(ctx, g.conn, user)
	}
	if err != nil {
		return nil, err
	}
	sids := user.GetEqualFoldAttributeValues("tokenGroups")
	if err := g.readGroups(ctx, "objectSid", sids, g.dnBySID); err != nil {
		return nil, err
	}
	var dns []string
	for _, sid := range sids {
		if dn := g.dnBySID[sid]; dn != "" {
			dns = append(dns, dn)
		}
	}
	return dns, nil
}

// readAccountNames records the sAMAccountName of the groups with the given distinguished names.
func (g *groupResolver) readAccountNames(ctx context.Context, dns []string) error {
	if !g.domain.isActiveDirectory() {
		return nil
	}
	keys := make([]string, len(dns))
	for i, dn := range dns {
		keys[i] = strings.ToLower(dn)
	}
	return g.readGroups(ctx, "distinguishedName", keys, g.accountNames)
}

// readGroups searches the domain for the groups whose attribute has one of the values, and records them
// in g.dnBySID and g.accountNames. The argument known is whichever of these two maps is keyed by that
// attribute's values. Values that are already in known are not searched again, whether or not they were
// found.
func (g *groupResolver) readGroups(ctx context.Context, attribute string, values []string, known map[string]string) error {
	var conditions []string
	for _, value := range values {
		if _, ok := known[value]; !ok {
			known[value] = ""
			conditions = append(conditions, "("+attribute+"="+ldap.EscapeFilter(value)+")")
		}
	}
	for batch := range slices.Chunk(conditions, groupBatchSize) {
		groups, err := g.searchEntries(ctx, g.conn, g.domain.dn, ldap.ScopeWholeSubtree, 0, "(&(objectClass=group)(|"+strings.Join(batch, "")+"))", "objectSid", "sAMAccountName")
		if err != nil {
			return err
		}
		for _, group := range groups {
			g.dnBySID[group.GetEqualFoldAttributeValue("objectSid")] = group.DN
			g.accountNames[strings.ToLower(group.DN)] = group.GetEqualFoldAttributeValue("sAMAccountName")
		}
	}
	return nil
}

// memberFilter returns an LDAP filter that matches at least the users in a group. The group is given by
// its short or distinguished name. Outside Active Directory, the filter matches every entry.
func (g *groupResolver) memberFilter(ctx context.Context, group string) (string, error) {
	if !g.domain.isActiveDirectory() {
		return anyEntryFilter, nil
	}
	dn := group
	if !isDN(group) {
		found, err := g.searchEntries(ctx, g.conn, g.domain.dn, ldap.ScopeWholeSubtree, 0, "(&(objectClass=group)"+equalityFilter("sAMAccountName", group)+")", noAttributes)
		if err != nil || len(found) == 0 {
			return "(!" + anyEntryFilter + ")", err
		}
		dn = found[0].DN
	}
	// memberOf omits a user's primary group, which can be this group or any group within it.
	inChain := "(memberOf:" + inChainRule + ":=" + ldap.EscapeFilter(dn) + ")"
	within, err := g.searchEntries(ctx, g.conn, g.domain.dn, ldap.ScopeWholeSubtree, groupBatchSize,
		"(&(objectClass=group)(|"+equalityFilter("distinguishedName", dn)+inChain+"))", "objectSid")
	if ldap.IsErrorWithCode(err, ldap.LDAPResultSizeLimitExceeded) {
		return anyEntryFilter, nil
	}
	conditions := []string{inChain}
	for _, inner := range within {
		if sid := []byte(inner.GetEqualFoldAttributeValue("objectSid")); len(sid) >= 4 { // a SID ends with the group's relative ID
			conditions = append(conditions, fmt.Sprintf("(primaryGroupID=%d)", binary.LittleEndian.Uint32(sid[len(sid)-4:])))
		}
	}
	return "(|" + strings.Join(conditions, "") + ")", err
}
